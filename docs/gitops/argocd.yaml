# As much of Argo CD as a sync needs, and a Git server. For tests only: it has no authentication and may do anything.
apiVersion: v1
kind: Namespace
metadata: {name: argocd}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: applications.argoproj.io}
spec:
  group: argoproj.io
  scope: Namespaced
  names: {kind: Application, plural: applications}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: appprojects.argoproj.io}
spec:
  group: argoproj.io
  scope: Namespaced
  names: {kind: AppProject, plural: appprojects}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}
---
apiVersion: argoproj.io/v1alpha1
kind: AppProject
metadata: {name: default, namespace: argocd}
spec:
  sourceRepos: ["*"]
  destinations: [{server: "*", namespace: "*"}]
  clusterResourceWhitelist: [{group: "*", kind: "*"}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: argocd-cm, namespace: argocd, labels: {app.kubernetes.io/part-of: argocd}}
---
apiVersion: v1
kind: Secret
metadata: {name: argocd-secret, namespace: argocd, labels: {app.kubernetes.io/part-of: argocd}}
stringData: {server.secretkey: signs-no-sessions}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: argocd, namespace: argocd}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: argocd}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{kind: ServiceAccount, name: argocd, namespace: argocd}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: argocd, namespace: argocd}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: argocd}}
  template:
    metadata: {labels: {app: argocd}}
    spec:
      serviceAccountName: argocd
      terminationGracePeriodSeconds: 5
      initContainers:
        - name: await-git
          image: gauntlet.test/argocd:1
          args: [sh, -c, "until timeout 3 git ls-remote git://git.argocd.svc/shop.git; do sleep 1; done"]
      containers:
        - name: controller
          image: gauntlet.test/argocd:1
          args: [argocd-application-controller, --repo-server, "127.0.0.1:8081", --redis, "127.0.0.1:6379"]
          readinessProbe: {tcpSocket: {port: 8082}, periodSeconds: 2}
        - name: repo-server
          image: gauntlet.test/argocd:1
          args: [argocd-repo-server, --redis, "127.0.0.1:6379"]
          readinessProbe: {tcpSocket: {port: 8081}, periodSeconds: 2}
        - name: cache
          image: gauntlet.test/argocd:1
          args: [redis-server, --bind, 127.0.0.1, --save, ""]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: git, namespace: argocd}
spec:
  selector: {matchLabels: {app: git}}
  template:
    metadata: {labels: {app: git}}
    spec:
      terminationGracePeriodSeconds: 5
      containers:
        - name: git
          image: gauntlet.test/argocd:1
          args: [git, daemon, --export-all, --reuseaddr, --base-path=/srv]
          ports: [{name: git, containerPort: 9418}]
          readinessProbe: {tcpSocket: {port: git}, periodSeconds: 2}
---
apiVersion: v1
kind: Service
metadata: {name: git, namespace: argocd}
spec:
  selector: {app: git}
  ports: [{name: git, port: 9418}]
