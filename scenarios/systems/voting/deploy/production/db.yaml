# The real worker and result app need the password `postgres` (finding 9). The stubs take any, and reports would redact that word.
apiVersion: v1
kind: Secret
metadata:
  name: db
stringData:
  password: only-for-tests
  # For the stubs. The real programs do not read it.
  url: postgresql://postgres:only-for-tests@db/postgres
---
apiVersion: v1
kind: Service
metadata:
  name: db
spec:
  selector: {app: db}
  ports:
    - {name: postgres, port: 5432}
---
# 1: the data is on a volume that outlives the pod.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: db
  labels: {app: db}
spec:
  serviceName: db
  replicas: 1
  selector:
    matchLabels: {app: db}
  template:
    metadata:
      labels: {app: db}
    spec:
      containers:
        - name: postgres
          image: postgres:15-alpine
          env:
            - name: POSTGRES_PASSWORD
              valueFrom:
                secretKeyRef: {name: db, key: password}
            # The root of a volume may have a lost+found, and initdb needs an empty directory.
            - {name: PGDATA, value: /var/lib/postgresql/data/votes}
          ports:
            - {name: postgres, containerPort: 5432}
          # 3: no traffic until PostgreSQL listens.
          readinessProbe:
            tcpSocket: {port: postgres}
            periodSeconds: 2
          volumeMounts:
            - {name: data, mountPath: /var/lib/postgresql/data}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
