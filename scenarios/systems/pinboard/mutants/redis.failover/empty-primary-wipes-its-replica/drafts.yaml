apiVersion: v1
kind: Service
metadata: {name: drafts}
spec: {selector: {app: drafts}, ports: [{port: 6379}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: drafts}
spec:
  replicas: 1
  serviceName: drafts
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: drafts}}
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  template:
    metadata: {labels: {app: drafts}}
    spec:
      containers:
        - name: server
          image: redis:7
          command: [sh, -ec]
          args:
            - |
              exec redis-server --dir /tmp
          ports: [{containerPort: 6379}]
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}]
---
apiVersion: v1
kind: Service
metadata: {name: drafts-replica}
spec: {selector: {app: drafts-replica}, ports: [{port: 6379}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: drafts-replica}
spec:
  replicas: 1
  serviceName: drafts-replica
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: drafts-replica}}
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  template:
    metadata: {labels: {app: drafts-replica}}
    spec:
      containers:
        - name: server
          image: redis:7
          command: [sh, -ec]
          args:
            - |
              exec redis-server --appendonly yes --replicaof drafts 6379
          ports: [{containerPort: 6379}]
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}]
