# The release that `before` is rolled out over.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: stock}
spec:
  replicas: 1
  serviceName: stock
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  selector: {matchLabels: {app: stock}}
  template:
    metadata: {labels: {app: stock}}
    spec:
      terminationGracePeriodSeconds: 10
      containers:
        - name: redis
          image: redis:7
          args: [redis-server, --dir, /data, --appendonly, 'yes', --appendfsync, always]
          ports: [{containerPort: 6379}]
          readinessProbe: {exec: {command: [sh, -c, redis-cli ping | grep PONG]}, periodSeconds: 2, timeoutSeconds: 3}
          volumeMounts: [{name: data, mountPath: /data}]
---
apiVersion: v1
kind: Service
metadata: {name: stock}
spec: {selector: {app: stock}, ports: [{name: redis, port: 6379, targetPort: 6379}], clusterIP: None}
---
apiVersion: batch/v1
kind: Job
metadata: {name: migrate}
spec:
  backoffLimit: 1
  template:
    spec:
      restartPolicy: Never
      terminationGracePeriodSeconds: 5
      containers:
        - name: migrate
          image: redis:7
          command:
            - sh
            - -c
            - |
              trap 'exit 0' TERM
              until timeout 3 redis-cli -h "$REDIS_HOST" set schema "$SCHEMA" | grep OK; do sleep 1; done
          env: [{name: REDIS_HOST, value: stock}, {name: SCHEMA, value: '{{ .Chart.Version }}'}]
