# Every upgrade draws a new password. Server and client read it when they start, so they disagree once one of them restarts.
apiVersion: v1
kind: Secret
metadata: {name: sensor-login}
data: {password: '{{ randAlphaNum 20 | b64enc }}'}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: readings}
spec:
  replicas: 1
  serviceName: readings
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  selector: {matchLabels: {app: readings}}
  template:
    metadata: {labels: {app: readings}}
    spec:
      terminationGracePeriodSeconds: 10
      containers:
        - name: redis
          image: redis:7
          args:
            - redis-server
            - --dir
            - /data
            - --appendonly
            - 'yes'
            - --appendfsync
            - always
            - --requirepass
            - $(REDISCLI_AUTH)
          ports: [{containerPort: 6379}]
          readinessProbe: {exec: {command: [sh, -c, redis-cli ping | grep PONG]}, periodSeconds: 2, timeoutSeconds: 3}
          volumeMounts: [{name: data, mountPath: /data}]
          env: [{name: REDISCLI_AUTH, valueFrom: {secretKeyRef: {name: sensor-login, key: password}}}]
---
apiVersion: v1
kind: Service
metadata: {name: readings}
spec: {selector: {app: readings}, ports: [{name: redis, port: 6379, targetPort: 6379}], clusterIP: None}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: sensor}
spec:
  replicas: 1
  selector: {matchLabels: {app: sensor}}
  template:
    metadata: {labels: {app: sensor}}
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
            - {name: REDIS_HOST, value: readings}
            - {name: REDISCLI_AUTH, valueFrom: {secretKeyRef: {name: sensor-login, key: password}}}
