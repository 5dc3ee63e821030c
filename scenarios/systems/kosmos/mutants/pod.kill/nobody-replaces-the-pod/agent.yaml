apiVersion: v1
kind: Pod
metadata:
  name: chronos-trial
  namespace: kosmos-core
  labels: {app: chronos-trial}
spec:
  serviceAccountName: kosmos-agent
  containers:
    - name: chronos-trial
      image: nuvanta/kosmos-chronos:v2.0.0
      ports:
        - containerPort: 8000
      env:
        - {name: POSTGRES_HOST, valueFrom: {secretKeyRef: {name: kosmos-db-credentials, key: host}}}
        - {name: POSTGRES_PASSWORD, valueFrom: {secretKeyRef: {name: kosmos-db-credentials, key: password}}}
