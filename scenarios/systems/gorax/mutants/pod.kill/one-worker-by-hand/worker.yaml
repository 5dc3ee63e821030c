apiVersion: v1
kind: Pod
metadata:
  name: prod-gorax-worker-extra
  namespace: gorax-prod
  labels: {app: gorax, component: extra}
spec:
  automountServiceAccountToken: false
  securityContext:
    runAsNonRoot: true
    runAsUser: 1000
    seccompProfile: {type: RuntimeDefault}
  containers:
    - name: worker
      image: gorax/worker:v1.2.3
      ports:
        - {name: metrics, containerPort: 8081}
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
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: {drop: [ALL]}
