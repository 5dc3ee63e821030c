# The PDB demands one available pod of a store that has only one, so its node can never be drained.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: counters}
spec:
  replicas: 1
  serviceName: counters
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  selector: {matchLabels: {app: counters}}
  template:
    metadata: {labels: {app: counters}}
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
metadata: {name: counters}
spec: {selector: {app: counters}, ports: [{name: redis, port: 6379, targetPort: 6379}], clusterIP: None}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: keep-counters}
spec: {selector: {matchLabels: {app: counters}}, minAvailable: 1}
