apiVersion: v1
kind: Service
metadata:
  name: vote
spec:
  type: NodePort
  selector: {app: vote}
  ports:
    - {name: http, port: 8080, targetPort: http, nodePort: 31000}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: vote
  labels: {app: vote}
spec:
  replicas: 1
  selector:
    matchLabels: {app: vote}
  template:
    metadata:
      labels: {app: vote}
    spec:
      containers:
        - name: vote
          image: dockersamples/examplevotingapp_vote
          # For the stub.
          env:
            - name: DATABASE_URL
              valueFrom:
                secretKeyRef: {name: db, key: url}
          ports:
            - {name: http, containerPort: 80}
          # 3: no traffic until the server listens.
          readinessProbe:
            httpGet: {path: /, port: http}
            periodSeconds: 2
            timeoutSeconds: 5
