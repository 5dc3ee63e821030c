# MinIO takes a lock on its volume before it starts, and nothing gives it back: its first pod runs, no later one does.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/check: pod.kill/steady-state
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: StatefulSet
      name: minio
    patch: |
      - op: add
        path: /spec/template/spec/initContainers
        value:
          - name: lock
            image: busybox:1.36
            command: [sh, -c, "mkdir /data/.lock"]
            volumeMounts: [{name: data, mountPath: /data}]
