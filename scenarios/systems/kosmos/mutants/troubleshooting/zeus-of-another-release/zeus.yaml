apiVersion: apps/v1
kind: Deployment
metadata:
  name: zeus
  namespace: kosmos-core
spec:
  selector:
    matchLabels: {app: zeus}
  template:
    metadata:
      labels: {app: zeus}
    spec:
      containers:
        - name: zeus
          image: nuvanta/kosmos-zeus:v1.0.0
          ports: [{containerPort: 8000}]
          env:
            - {name: POSTGRES_HOST, valueFrom: {secretKeyRef: {name: kosmos-db-credentials, key: host}}}
            - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: kosmos-db-credentials, key: password}}}
