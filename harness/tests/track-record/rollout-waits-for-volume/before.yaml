# The new pod starts before the old one has released a ReadWriteOnce PVC. On another node it waits for ever.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: panels}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: panels}
spec:
  replicas: 1
  selector: {matchLabels: {app: panels}}
  template:
    metadata: {labels: {app: panels}}
    spec:
      terminationGracePeriodSeconds: 10
      containers:
        - name: web
          image: busybox:1.36
          command:
            - sh
            - -c
            - |
              trap 'exit 0' TERM
              mkdir -p /tmp/www; echo ok > /tmp/www/index.html
              date >> /data/starts
              httpd -f -p 8080 -h /tmp/www & wait $!
          ports: [{name: http, containerPort: 8080}]
          readinessProbe: {httpGet: {path: /, port: http}, periodSeconds: 2}
          lifecycle: {preStop: {exec: {command: [sleep, '5']}}}
          volumeMounts: [{name: panels, mountPath: /data}]
      volumes: [{name: panels, persistentVolumeClaim: {claimName: panels}}]
---
apiVersion: v1
kind: Service
metadata: {name: panels}
spec: {selector: {app: panels}, ports: [{name: http, port: 80, targetPort: http}]}
