# The PVC template is labelled with the chart's version. It is immutable, so every upgrade is refused.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: stock}
spec:
  replicas: 1
  serviceName: stock
  volumeClaimTemplates:
    - metadata: {name: data, labels: {app: stock, helm.sh/chart: 'shop-{{ .Chart.Version }}'}}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
  selector: {matchLabels: {app: stock}}
  template:
    metadata: {labels: {app: stock, helm.sh/chart: 'shop-{{ .Chart.Version }}'}}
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
