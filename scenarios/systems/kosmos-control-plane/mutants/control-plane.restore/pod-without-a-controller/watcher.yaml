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
      image: busybox:1.36
      # It ignores SIGTERM, so the pod fails. One that exits with 0 would count as completed.
      command: [sleep, infinity]
      livenessProbe:
        tcpSocket: {host: 10.96.0.1, port: 443}
        periodSeconds: 1
        failureThreshold: 3
