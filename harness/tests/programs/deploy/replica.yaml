apiVersion: apps/v1
kind: Deployment
metadata: {name: replica}
spec:
  selector:
    matchLabels: {app: replica}
  template:
    metadata:
      labels: {app: replica}
    spec:
      containers:
        - name: redis
          image: redis:7
          args: [redis-server, --protected-mode, "no", --dir, /data, --repl-diskless-sync-delay, "0", --replicaof, redis, "6379"]
          ports: [{containerPort: 6379}]
          readinessProbe:
            tcpSocket: {port: 6379}
            periodSeconds: 2
          volumeMounts: [{name: data, mountPath: /data}]
      volumes: [{name: data, emptyDir: {}}]
---
apiVersion: v1
kind: Service
metadata: {name: replica}
spec:
  selector: {app: replica}
  ports: [{port: 6379}]
