apiVersion: batch/v1
kind: Job
metadata: {name: migrate, annotations: {argocd.argoproj.io/hook: PreSync}}
spec:
  backoffLimit: 0
  ttlSecondsAfterFinished: 600
  template:
    spec: {restartPolicy: Never, containers: [{name: main, image: "busybox:1.36", command: [sh, -c, "sleep 3; exit 0"]}]}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: pages, annotations: {argocd.argoproj.io/sync-wave: "-1"}}
data: {index.html: hello}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 5
      volumes: [{name: pages, configMap: {name: pages}}]
      containers:
        - name: main
          image: busybox:1.36
          command: [sh, -c, "sleep 8; httpd -f -p 8080 -h /pages & wait"]
          volumeMounts: [{name: pages, mountPath: /pages}]
          readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 1}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{name: http, port: 8080}]}
---
# It gives the Service less time than the server needs to start.
apiVersion: v1
kind: Pod
metadata:
  generateName: check-
  annotations: {argocd.argoproj.io/hook: PostSync, argocd.argoproj.io/hook-delete-policy: HookSucceeded}
spec:
  restartPolicy: Never
  containers: [{name: main, image: "busybox:1.36", command: [sh, -c, "sleep 4; wget -q -O - http://web:8080/"]}]
---
apiVersion: v1
kind: Pod
metadata: {name: alarm, annotations: {argocd.argoproj.io/hook: SyncFail}}
spec: {restartPolicy: Never, containers: [{name: main, image: "busybox:1.36", command: ["false"]}]}
