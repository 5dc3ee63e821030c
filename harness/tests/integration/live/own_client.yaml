# Something to disturb, and a Secret for the client. The clients of these tests connect to nothing.
apiVersion: apps/v1
kind: Deployment
metadata: {name: idle}
spec:
  selector: {matchLabels: {app: idle}}
  template:
    metadata: {labels: {app: idle}}
    spec:
      containers: [{name: idle, image: 'registry.k8s.io/pause:3.10'}]
---
apiVersion: v1
kind: Secret
metadata: {name: login}
stringData: {password: correct-horse-battery}
