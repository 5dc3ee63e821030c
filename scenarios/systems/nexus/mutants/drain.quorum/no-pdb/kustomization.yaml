# There is no PDB, so every eviction is granted.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: no-pdb
  annotations:
    gauntlet.test/breaks: availability
    gauntlet.test/check: drain.quorum/eviction-refused
resources:
  - ../../../deploy/base
patches:
  - target:
      kind: PodDisruptionBudget
      name: nexus-runtime
    patch: |
      $patch: delete
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata:
        name: nexus-runtime
