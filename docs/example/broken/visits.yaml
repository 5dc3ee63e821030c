# Valid, and without a mistake that a linter could find. But the program writes a file, and its root is read-only.
apiVersion: apps/v1
kind: Deployment
metadata: {name: visits}
spec:
  replicas: 2
  selector:
    matchLabels: {app: visits}
  template:
    metadata:
      labels: {app: visits}
    spec:
      containers:
        - name: visits
          image: visits:1
          ports: [{containerPort: 8080}]
          readinessProbe:
            httpGet: {port: 8080}
            periodSeconds: 2
          lifecycle: {preStop: {sleep: {seconds: 3}}}
          securityContext: {readOnlyRootFilesystem: true}
---
apiVersion: v1
kind: Service
metadata: {name: visits}
spec:
  selector: {app: visits}
  ports: [{port: 80, targetPort: 8080}]
