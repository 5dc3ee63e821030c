apiVersion: apps/v1
kind: StatefulSet
metadata: {name: bus}
spec:
  serviceName: bus
  selector: {matchLabels: {app: bus}}
  template:
    metadata: {labels: {app: bus}}
    spec:
      containers:
        - name: nats
          image: nats:2.10-alpine
          command: [nats-server, --tls, --tlscert, /tls/tls.crt, --tlskey, /tls/tls.key]
          ports: [{name: nats, containerPort: 4222}]
          readinessProbe: {tcpSocket: {port: nats}, periodSeconds: 2}
          volumeMounts: [{name: tls, mountPath: /tls}]
      volumes: [{name: tls, secret: {secretName: bus-tls}}]
---
apiVersion: v1
kind: Service
metadata: {name: bus}
spec:
  selector: {app: bus}
  ports: [{name: nats, port: 4222}]
