apiVersion: apps/v1
kind: Deployment
metadata:
  name: redis-follower
  namespace: guestbook
spec:
  # 2: select only the followers.
  selector:
    matchLabels: {app: redis, role: follower, tier: backend}
  template:
    spec:
      # 5: spread the replicas over nodes.
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: redis, role: follower}
      containers:
        - name: follower
          args: [redis-server, --replicaof, redis-leader, "6379"]
          # 3: no traffic until Redis listens. It also responds without its leader.
          readinessProbe:
            tcpSocket: {port: 6379}
            periodSeconds: 2
          # 4: delay shutdown until the pod is removed from the endpoints.
          lifecycle:
            preStop:
              exec: {command: [sleep, "5"]}
