# The class keeps its name, and deletes volumes with their PVCs.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: class-deletes-volumes
  annotations:
    gauntlet.test/breaks: storage
    gauntlet.test/check: storage/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: StorageClass, name: local-path-retain}
    patch: |
      - op: replace
        path: /reclaimPolicy
        value: Delete
