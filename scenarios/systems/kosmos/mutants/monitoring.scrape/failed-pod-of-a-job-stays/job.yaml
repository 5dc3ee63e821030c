apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: attempts, namespace: kosmos-observability}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Mi}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: import-dashboards, namespace: kosmos-observability}
spec:
  template:
    spec:
      restartPolicy: Never
      volumes: [{name: attempts, persistentVolumeClaim: {claimName: attempts}}]
      containers:
        - name: import
          image: busybox:1.36
          command: [sh, -c, "! mkdir /attempts/first"]
          resources: {limits: {cpu: 50m, memory: 32Mi}}
          volumeMounts: [{name: attempts, mountPath: /attempts}]
