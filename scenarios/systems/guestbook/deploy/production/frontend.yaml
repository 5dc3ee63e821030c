apiVersion: apps/v1
kind: Deployment
metadata:
  name: frontend
  namespace: guestbook
spec:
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
                  matchLabels: {app: guestbook, tier: frontend}
      containers:
        - name: php-redis
          # 3: no traffic until the server listens.
          readinessProbe:
            httpGet: {path: /, port: 80}
            periodSeconds: 2
          # 4: delay shutdown until the pod is removed from the endpoints.
          lifecycle:
            preStop:
              exec: {command: [sleep, "5"]}
