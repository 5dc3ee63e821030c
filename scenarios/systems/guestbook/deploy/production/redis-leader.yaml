# 1: writes are persisted to a volume before they are acknowledged.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: redis-leader
  labels: {app: redis, role: leader, tier: backend}
spec:
  serviceName: redis-leader
  replicas: 1
  selector:
    matchLabels: {app: redis, role: leader, tier: backend}
  template:
    metadata:
      labels: {app: redis, role: leader, tier: backend}
    spec:
      containers:
        - name: leader
          image: docker.io/redis:6.0.5
          args: [redis-server, --appendonly, "yes", --appendfsync, always]
          ports:
            - containerPort: 6379
          readinessProbe:
            tcpSocket: {port: 6379}
            periodSeconds: 2
          resources:
            requests: {cpu: 100m, memory: 100Mi}
          volumeMounts:
            - {name: data, mountPath: /data}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
