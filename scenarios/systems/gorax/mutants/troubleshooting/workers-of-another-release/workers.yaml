apiVersion: apps/v1
kind: Deployment
metadata:
  name: gorax-worker-v1
  namespace: gorax-prod
spec:
  replicas: 1
  selector:
    matchLabels: {app: gorax-v1}
  template:
    metadata:
      labels: {app: gorax-v1}
    spec:
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: worker
          image: gorax/worker:v1.1.0
          env:
            - name: DATABASE_URL
              valueFrom:
                secretKeyRef: {name: prod-gorax-secrets, key: database-url}
            - name: JWT_SECRET
              valueFrom:
                secretKeyRef: {name: prod-gorax-secrets, key: jwt-secret}
            - name: ENCRYPTION_KEY
              valueFrom:
                secretKeyRef: {name: prod-gorax-secrets, key: encryption-key}
          resources:
            requests: {cpu: 100m, memory: 128Mi}
            limits: {cpu: 250m, memory: 256Mi}
          securityContext:
            allowPrivilegeEscalation: false
            capabilities: {drop: [ALL]}
