# It cannot run on the node of the first pod while that pod exists.
apiVersion: v1
kind: Pod
metadata:
  name: second
  namespace: kosmos-db
  labels: {test: second}
spec:
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - {labelSelector: {matchLabels: {test: first}}, topologyKey: kubernetes.io/hostname}
  containers:
    - name: shell
      image: postgres:15
      command: [sleep, infinity]
      volumeMounts: [{name: data, mountPath: /data}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: local}}]
