apiVersion: v1
kind: Namespace
metadata:
  name: kosmos-rollouts
---
apiVersion: v1
kind: ServiceAccount
metadata:
  name: rollouts-controller
  namespace: kosmos-rollouts
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: rollouts-controller
  namespace: kosmos-core
rules:
  - {apiGroups: [argoproj.io], resources: [rollouts], verbs: [list]}
  - {apiGroups: [argoproj.io], resources: [rollouts/status], verbs: [patch]}
  - {apiGroups: [apps], resources: [replicasets], verbs: [list, create, patch]}
  - {apiGroups: [""], resources: [services], verbs: [patch]}
  - {apiGroups: [traefik.containo.us], resources: [traefikservices], verbs: [get, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: rollouts-controller
  namespace: kosmos-core
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: rollouts-controller}
subjects:
  - {kind: ServiceAccount, name: rollouts-controller, namespace: kosmos-rollouts}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: rollouts-controller
  namespace: kosmos-rollouts
spec:
  replicas: 1
  # The stand-in elects no leader.
  strategy: {type: Recreate}
  selector:
    matchLabels:
      app: rollouts-controller
  template:
    metadata:
      labels:
        app: rollouts-controller
    spec:
      serviceAccountName: rollouts-controller
      containers:
        - name: controller
          image: argoproj/argo-rollouts:v1.8.0
          env:
            - {name: WATCH_NAMESPACE, value: kosmos-core}
            - {name: TRAEFIK_API_GROUP, value: traefik.containo.us}
          resources:
            requests: {cpu: 50m, memory: 64Mi}
            limits: {memory: 256Mi}
