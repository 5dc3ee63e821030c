# The server rebuilds its index for 6 s at each start, under a lock on its volume. If it is killed meanwhile, the lock
# stays, and no later pod starts. One kill alone does no harm.
apiVersion: v1
kind: Service
metadata: {name: index}
spec: {selector: {app: index}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: index}
spec:
  serviceName: index
  selector: {matchLabels: {app: index}}
  template:
    metadata: {labels: {app: index}}
    spec:
      containers:
        - name: server
          image: busybox:1.36
          command: [sh, -c]
          args:
            - |
              trap 'exit 0' TERM
              until mkdir /data/lock; do sleep 1; done
              trap 'rmdir /data/lock; exit 0' TERM
              sleep 6
              rmdir /data/lock
              trap 'exit 0' TERM
              echo ok > /data/index.html
              httpd -f -p 8080 -h /data & wait
          readinessProbe: {httpGet: {path: /, port: 8080}, periodSeconds: 1}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
