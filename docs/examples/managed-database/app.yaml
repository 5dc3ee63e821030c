# This application is ready only while it reaches a managed Redis outside of the cluster.
apiVersion: apps/v1
kind: Deployment
metadata: {name: carts}
spec:
  selector: {matchLabels: {app: carts}}
  template:
    metadata: {labels: {app: carts}}
    spec:
      containers:
        - name: carts
          image: busybox:1.36
          command: [sh, -c, "trap 'exit 0' TERM; sleep 86400 & wait"]
          env: [{name: REDIS_HOST, value: carts.db.example.com}]
          readinessProbe:
            exec: {command: [sh, -c, 'printf "PING\r\nQUIT\r\n" | nc -w 2 "$REDIS_HOST" 6379 | grep -q PONG']}
            periodSeconds: 2
            timeoutSeconds: 3
