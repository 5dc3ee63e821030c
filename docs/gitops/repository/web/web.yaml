apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports: [{name: http, port: 80, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 7
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: web}}}
      volumes: [{name: pages, configMap: {name: greeting}}]
      containers:
        - name: web
          image: web
          command: [sh, -c, "trap exit TERM; httpd -f -p 8080 -h /pages & wait"]
          ports: [{name: http, containerPort: 8080}]
          volumeMounts: [{name: pages, mountPath: /pages}]
          readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 2}
          lifecycle: {preStop: {exec: {command: [sleep, "5"]}}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: web
  annotations: {argocd.argoproj.io/sync-wave: "1"}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {app: web}}
