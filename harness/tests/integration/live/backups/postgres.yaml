apiVersion: apps/v1
kind: StatefulSet
metadata: {name: books}
spec:
  serviceName: books
  selector: {matchLabels: {app: books}}
  template:
    metadata: {labels: {app: books}}
    spec:
      containers:
        - name: server
          image: postgres:16
          env: [{name: POSTGRES_PASSWORD, value: example}, {name: POSTGRES_DB, value: shop}, {name: PGDATA, value: /data/pg}]
          ports: [{containerPort: 5432}]
          readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}, {name: schema, mountPath: /docker-entrypoint-initdb.d}]
      volumes: [{name: schema, configMap: {name: schema}}]
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
apiVersion: v1
kind: Service
metadata: {name: books}
spec: {selector: {app: books}, ports: [{port: 5432}]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: books-dumps}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: schema}
data:
  replication.sh: echo 'host replication all all scram-sha-256' >> "$PGDATA/pg_hba.conf"
  schema.sql: |
    CREATE ROLE clerk;
    CREATE TABLE orders AS SELECT generate_series(1, 30) AS id;
    CREATE TABLE visits AS SELECT generate_series(1, 9) AS id;
    ALTER TABLE orders OWNER TO clerk;
