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
