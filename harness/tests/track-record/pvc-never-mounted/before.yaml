# No container mounts the PVC, so the database goes with its pod.
apiVersion: v1
kind: Secret
metadata: {name: invoices}
stringData: {password: example-only}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: invoices}
spec:
  replicas: 1
  serviceName: invoices
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  selector: {matchLabels: {app: invoices}}
  template:
    metadata: {labels: {app: invoices}}
    spec:
      terminationGracePeriodSeconds: 10
      containers:
        - name: postgres
          image: postgres:17
          env: [{name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: invoices, key: password}}}]
          ports: [{containerPort: 5432}]
          readinessProbe: {exec: {command: [pg_isready, -h, 127.0.0.1]}, periodSeconds: 2, timeoutSeconds: 3}
---
apiVersion: v1
kind: Service
metadata: {name: invoices}
spec: {selector: {app: invoices}, ports: [{name: postgres, port: 5432, targetPort: 5432}], clusterIP: None}
