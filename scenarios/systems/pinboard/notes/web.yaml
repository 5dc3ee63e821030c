apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - name: web
          image: busybox:1.36
          command: [sh, -c]
          args:
            - |
              echo Pinboard > /www/index.html
              trap 'exit 0' TERM
              httpd -f -p 8080 -h /www & wait $!
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 2, timeoutSeconds: 3}
          livenessProbe: {httpGet: {path: /, port: http}, periodSeconds: 3, timeoutSeconds: 3}
          lifecycle: {preStop: {sleep: {seconds: 3}}}
          volumeMounts:
            - {name: pages, mountPath: /www}
            - {name: scripts, mountPath: /www/cgi-bin}
      volumes:
        - {name: pages, emptyDir: {}}
        - {name: scripts, configMap: {name: scripts, defaultMode: 0555}}
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec:
  selector: {app: web}
  ports: [{name: http, port: 80, targetPort: http}]
