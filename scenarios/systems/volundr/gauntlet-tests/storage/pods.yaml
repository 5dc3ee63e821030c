# Two pods on different nodes. Their labels let them mount these PVCs where the policy of the sessions is enforced.
apiVersion: v1
kind: Pod
metadata:
  name: left
  namespace: volundr
  labels: {test: storage, session: a, user: ada}
spec:
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - {labelSelector: {matchLabels: {test: storage}}, topologyKey: kubernetes.io/hostname}
  containers:
    - name: shell
      image: postgres:15
      command: [sleep, infinity]
      volumeMounts:
        - {name: session, mountPath: /session}
        - {name: home, mountPath: /home/user}
  volumes:
    - {name: session, persistentVolumeClaim: {claimName: session-a}}
    - {name: home, persistentVolumeClaim: {claimName: home-ada}}
---
apiVersion: v1
kind: Pod
metadata:
  name: right
  namespace: volundr
  labels: {test: storage, session: a, user: ada}
spec:
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: 1
  affinity:
    podAntiAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        - {labelSelector: {matchLabels: {test: storage}}, topologyKey: kubernetes.io/hostname}
  containers:
    - name: shell
      image: postgres:15
      command: [sleep, infinity]
      volumeMounts:
        - {name: session, mountPath: /session}
        - {name: home, mountPath: /home/user}
  volumes:
    - {name: session, persistentVolumeClaim: {claimName: session-a}}
    - {name: home, persistentVolumeClaim: {claimName: home-ada}}
