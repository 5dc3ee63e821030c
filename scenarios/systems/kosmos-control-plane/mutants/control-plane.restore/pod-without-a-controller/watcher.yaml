apiVersion: v1
kind: Pod
metadata:
  name: watcher
  namespace: kosmos-control-plane
spec:
  restartPolicy: Never
  terminationGracePeriodSeconds: 1
  containers:
    - name: watcher
      image: nuvanta/kosmos-athena:1.0.0
      livenessProbe:
        tcpSocket: {host: 10.96.0.1, port: 443}
        periodSeconds: 1
        failureThreshold: 3
