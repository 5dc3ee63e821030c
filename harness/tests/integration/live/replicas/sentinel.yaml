# A primary, its replica and three Sentinels, in three workloads.
---
apiVersion: v1
kind: Service
metadata: {name: queue}
spec: {clusterIP: None, publishNotReadyAddresses: true, selector: {app: queue}, ports: [{port: 6379}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: queue}
spec:
  replicas: 1
  serviceName: queue
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: queue}}
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  template:
    metadata: {labels: {app: queue}}
    spec:
      containers:
        - name: server
          image: redis:7
          command: [sh, -ec]
          args:
            - |
              exec redis-server --appendonly yes --repl-diskless-sync-delay 0
          ports: [{containerPort: 6379}]
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}]
---
apiVersion: v1
kind: Service
metadata: {name: queue-replica}
spec: {selector: {app: queue-replica}, ports: [{port: 6379}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: queue-replica}
spec:
  replicas: 1
  serviceName: queue-replica
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: queue-replica}}
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  template:
    metadata: {labels: {app: queue-replica}}
    spec:
      containers:
        - name: server
          image: redis:7
          command: [sh, -ec]
          args:
            - |
              until primary=$(getent hosts queue | cut -d' ' -f1) && [ -n "$primary" ]; do sleep 1; done
              exec redis-server --appendonly yes --repl-diskless-sync-delay 0 --replicaof "$primary" 6379
          ports: [{containerPort: 6379}]
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}]
---
apiVersion: v1
kind: Service
metadata: {name: sentinel}
spec: {selector: {app: sentinel}, ports: [{port: 26379}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: sentinel}
spec:
  replicas: 3
  serviceName: sentinel
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: sentinel}}
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  template:
    metadata: {labels: {app: sentinel}}
    spec:
      containers:
        - name: server
          image: redis:7
          command: [sh, -ec]
          args:
            - |
              until primary=$(getent hosts queue | cut -d' ' -f1) && [ -n "$primary" ]; do sleep 1; done
              [ -e /data/sentinel.conf ] || printf 'sentinel %s\n' "monitor queue $primary 6379 2" \
                'down-after-milliseconds queue 3000' 'failover-timeout queue 10000' >> /data/sentinel.conf
              exec redis-server /data/sentinel.conf --sentinel
          ports: [{containerPort: 26379}]
          readinessProbe: {tcpSocket: {port: 26379}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}]
