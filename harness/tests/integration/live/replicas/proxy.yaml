# A TCP proxy. The gateway of etcd forwards any protocol, and has a packaged program.
---
apiVersion: v1
kind: Service
metadata: {name: front}
spec: {selector: {app: front}, ports: [{port: PORT, targetPort: 7000}]}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: front}
spec:
  selector: {matchLabels: {app: front}}
  template:
    metadata: {labels: {app: front}}
    spec:
      containers:
        - name: proxy
          image: quay.io/coreos/etcd:v3.5.17
          command: [etcd, gateway, start, '--listen-addr=0.0.0.0:7000', --retry-delay=500ms, '--endpoints=TARGET']
