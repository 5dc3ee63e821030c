apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: successor
  namespace: kosmos-db
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: local-path-retain
  resources: {requests: {storage: 1Gi}}
---
apiVersion: v1
kind: Pod
metadata:
  name: reader
  namespace: kosmos-db
  labels: {test: reader}
spec:
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  containers:
    - name: shell
      image: postgres:15
      command: [sleep, infinity]
      volumeMounts: [{name: data, mountPath: /data}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: successor}}]
