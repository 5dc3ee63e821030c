apiVersion: v1
kind: ConfigMap
metadata: {name: pages, namespace: shop}
data: {index.html: Shop}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: shop}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          image: busybox:1.36
          command: [sh, -c, "cp /pages/* /www; trap 'exit 0' TERM; httpd -f -p 8080 -h /www & wait $!"]
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 1, timeoutSeconds: 3}
          lifecycle: {preStop: {sleep: {seconds: 3}}}
          volumeMounts: [{name: pages, mountPath: /pages}, {name: www, mountPath: /www}]
      volumes: [{name: pages, configMap: {name: pages}}, {name: www, emptyDir: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: web, namespace: shop}
spec:
  selector: {app: web}
  ports: [{name: http, port: 80, targetPort: http}]
