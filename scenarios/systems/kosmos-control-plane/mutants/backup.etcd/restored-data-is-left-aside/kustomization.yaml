# The restore succeeds and prepares everything, and no server ever takes it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/breaks: backup
    gauntlet.test/check: backup.etcd/data-restored
resources:
  - ../../../deploy
patches:
  - target:
      kind: StatefulSet
      name: etcd
    patch: |
      - op: remove
        path: /spec/template/spec/initContainers
