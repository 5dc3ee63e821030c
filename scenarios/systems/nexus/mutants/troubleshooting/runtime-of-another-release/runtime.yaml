apiVersion: apps/v1
kind: Deployment
metadata:
  name: nexus
  namespace: nexus-runtime
spec:
  selector:
    matchLabels: {app: nexus}
  template:
    metadata:
      labels: {app: nexus}
    spec:
      containers:
        - name: nexus
          image: nexus-runtime:previous
          ports: [{name: http, containerPort: 3000}, {name: websocket, containerPort: 3001}]
          envFrom:
            - configMapRef: {name: nexus-runtime-config}
          env:
            - name: JWT_SECRET
              valueFrom:
                secretKeyRef: {name: nexus-runtime-secrets, key: JWT_SECRET}
