# A Valkey with a replica in a workload of its own, without Sentinel and without CONFIG.
---
apiVersion: v1
kind: Service
metadata: {name: cart}
spec: {selector: {app: cart}, ports: [{port: 6379}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: cart}
spec:
  replicas: 1
  serviceName: cart
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: cart}}
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  template:
    metadata: {labels: {app: cart}}
    spec:
      containers:
        - name: server
          image: valkey/valkey:9
          command: [sh, -ec]
          args:
            - |
              printf '%s\n' 'rename-command CONFIG ""' 'repl-diskless-sync-delay 0' > /tmp/valkey.conf
              exec valkey-server /tmp/valkey.conf --appendonly yes --dir /data
          ports: [{containerPort: 6379}]
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}]
---
apiVersion: v1
kind: Service
metadata: {name: cart-replica}
spec: {selector: {app: cart-replica}, ports: [{port: 6379}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: cart-replica}
spec:
  replicas: 1
  serviceName: cart-replica
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: cart-replica}}
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  template:
    metadata: {labels: {app: cart-replica}}
    spec:
      containers:
        - name: server
          image: valkey/valkey:9
          command: [sh, -ec]
          args:
            - |
              exec valkey-server --replicaof cart 6379
          ports: [{containerPort: 6379}]
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}]
