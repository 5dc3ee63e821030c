apiVersion: v1
kind: Secret
metadata: {name: '{{ .Release.Name }}-queue'}
stringData: {password: example-only}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: queue}
spec:
  replicas: 1
  serviceName: queue
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  selector: {matchLabels: {app: queue}}
  template:
    metadata: {labels: {app: queue}}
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
          env: [{name: REDISCLI_AUTH, valueFrom: {secretKeyRef: {name: '{{ .Release.Name }}-queue', key: password}}}]
---
apiVersion: v1
kind: Service
metadata: {name: queue}
spec: {selector: {app: queue}, ports: [{name: redis, port: 6379, targetPort: 6379}], clusterIP: None}
