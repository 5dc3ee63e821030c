# Passes events between replicas of the API and keeps none of them. The checklist does not say what does this; Redis was chosen
# here.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: events
  namespace: volundr
spec:
  replicas: 1
  selector:
    matchLabels: {app: events}
  template:
    metadata:
      labels: {app: events}
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10003
        runAsGroup: 10003
        seccompProfile: {type: RuntimeDefault}
      containers:
        - name: redis
          image: redis:7.4
          args: [--save, "", --appendonly, "no"]
          ports:
            - {name: redis, containerPort: 6379}
          readinessProbe:
            tcpSocket: {port: redis}
            periodSeconds: 2
          resources:
            requests: {cpu: 50m, memory: 32Mi}
            limits: {cpu: 500m, memory: 128Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
---
apiVersion: v1
kind: Service
metadata:
  name: events
  namespace: volundr
spec:
  selector: {app: events}
  ports:
    - {name: redis, port: 6379, targetPort: redis}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: events
  namespace: volundr
spec:
  podSelector:
    matchLabels: {app: events}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - podSelector:
            matchLabels: {app: volundr}
      ports:
        - {protocol: TCP, port: redis}
