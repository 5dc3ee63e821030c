# The deployment of the runs in the directories beside this file.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: till}
spec:
  serviceName: till
  selector: {matchLabels: {app: till}}
  template:
    metadata: {labels: {app: till}}
    spec:
      containers:
        - name: redis
          image: redis:7
          args: [redis-server, --appendonly, "yes", --appendfsync, always, --dir, /data]
          ports: [{containerPort: 6379}]
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Service
metadata: {name: till}
spec:
  selector: {app: till}
  ports: [{name: redis, port: 6379}]
