# The PDB of etcd lets two of three members be evicted at a time, which loses the quorum.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: two-members-may-go
  annotations:
    gauntlet.test/breaks: upgrade
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy
patches:
  - target:
      kind: PodDisruptionBudget
      name: etcd
    patch: |
      - op: replace
        path: /spec/maxUnavailable
        value: 2
