# A PostgreSQL with a streaming replica in a workload of its own, without a manager.
---
apiVersion: v1
kind: Service
metadata: {name: orders}
spec: {selector: {app: orders}, ports: [{port: 5432}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: orders}
spec:
  replicas: 1
  serviceName: orders
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: orders}}
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  template:
    metadata: {labels: {app: orders}}
    spec:
      securityContext: {runAsUser: 65534, fsGroup: 65534}
      containers:
        - name: server
          image: postgres:18
          command: [sh, -ec]
          args:
            - |
              if [ ! -e "$PGDATA/PG_VERSION" ]; then
                initdb --username=shop --no-sync
                echo 'CREATE DATABASE shop' | postgres --single postgres
                printf 'host %s all all trust\n' all replication >> "$PGDATA/pg_hba.conf"
              fi
              chmod 700 "$PGDATA"
              exec postgres -h '*' -k /tmp
          env: [{name: PGDATA, value: /data/primary}, {name: POSTGRES_USER, value: shop}]
          ports: [{containerPort: 5432}]
          readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}]
---
apiVersion: v1
kind: Service
metadata: {name: orders-replica}
spec: {selector: {app: orders-replica}, ports: [{port: 5432}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: orders-replica}
spec:
  replicas: 1
  serviceName: orders-replica
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: orders-replica}}
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  template:
    metadata: {labels: {app: orders-replica}}
    spec:
      securityContext: {runAsUser: 65534, fsGroup: 65534}
      containers:
        - name: server
          image: postgres:18
          command: [sh, -ec]
          args:
            - |
              until [ -e "$PGDATA/standby.signal" ]; do
                pg_basebackup -h orders -U shop -D "$PGDATA" -R --checkpoint=fast --no-sync || sleep 1
              done
              chmod 700 "$PGDATA"
              exec postgres -h '*' -k /tmp -c hot_standby=on
          env: [{name: PGDATA, value: /data/replica}, {name: POSTGRES_USER, value: shop}]
          ports: [{containerPort: 5432}]
          readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}]
