# One NATS server with JetStream.
---
apiVersion: v1
kind: Service
metadata: {name: events}
spec: {selector: {app: events}, ports: [{name: client, port: 4222}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: events}
spec:
  serviceName: events
  selector: {matchLabels: {app: events}}
  volumeClaimTemplates:
    - {metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
  template:
    metadata: {labels: {app: events}}
    spec:
      containers:
        - name: server
          image: nats:2.12
          args: [--jetstream, --store_dir, /data]
          ports: [{name: client, containerPort: 4222}]
          readinessProbe: {tcpSocket: {port: 4222}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}]
