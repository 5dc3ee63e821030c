# In tests, this Redis answers for the managed database.
apiVersion: v1
kind: Service
metadata:
  name: test-db
  annotations: {gauntlet.test/replaces: carts.db.example.com}
spec:
  selector: {app: test-db}
  ports: [{port: 6379}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: test-db}
spec:
  selector: {matchLabels: {app: test-db}}
  template:
    metadata: {labels: {app: test-db}}
    spec:
      containers:
        - name: redis
          image: redis:7
          args: [--protected-mode, "no"]
          readinessProbe: {tcpSocket: {port: 6379}, periodSeconds: 1}
