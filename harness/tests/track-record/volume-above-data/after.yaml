# Fixed: the PVC is mounted in place of the image's volume.
apiVersion: v1
kind: Secret
metadata: {name: accounts}
stringData: {password: example-only}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: accounts}
spec:
  replicas: 1
  serviceName: accounts
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  selector: {matchLabels: {app: accounts}}
  template:
    metadata: {labels: {app: accounts}}
    spec:
      terminationGracePeriodSeconds: 10
      containers:
        - name: postgres
          image: postgres:17
          env:
            - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: accounts, key: password}}}
            - {name: PGDATA, value: /var/lib/postgresql/data/pg}
          ports: [{containerPort: 5432}]
          readinessProbe: {exec: {command: [pg_isready, -h, 127.0.0.1]}, periodSeconds: 2, timeoutSeconds: 3}
          volumeMounts: [{name: data, mountPath: /var/lib/postgresql/data}]
---
apiVersion: v1
kind: Service
metadata: {name: accounts}
spec: {selector: {app: accounts}, ports: [{name: postgres, port: 5432, targetPort: 5432}], clusterIP: None}
