apiVersion: v1
kind: Service
metadata:
  name: result
spec:
  type: NodePort
  selector: {app: result}
  ports:
    - {name: http, port: 8081, targetPort: http, nodePort: 31001}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: result
  labels: {app: result}
spec:
  replicas: 1
  selector:
    matchLabels: {app: result}
  template:
    metadata:
      labels: {app: result}
    spec:
      containers:
        - name: result
          image: dockersamples/examplevotingapp_result
          ports:
            - {name: http, containerPort: 80}
          # 3: no traffic until the server listens.
          readinessProbe:
            httpGet: {path: /, port: http}
            periodSeconds: 2
            timeoutSeconds: 5
