# The worker computes the name of the subchart's Secret wrongly, so its container cannot be created.
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker}
spec:
  replicas: 1
  selector: {matchLabels: {app: worker}}
  template:
    metadata: {labels: {app: worker}}
    spec:
      terminationGracePeriodSeconds: 10
      containers:
        - name: agent
          image: redis:7
          command:
            - sh
            - -c
            - |
              trap 'exit 0' TERM
              while true; do
                timeout 3 redis-cli -h "$REDIS_HOST" incr beats
                sleep 2 & wait $!
              done
          env:
            - {name: REDIS_HOST, value: queue}
            - name: REDISCLI_AUTH
              valueFrom: {secretKeyRef: {name: '{{ .Release.Name }}-{{ .Chart.Name }}-queue', key: password}}
