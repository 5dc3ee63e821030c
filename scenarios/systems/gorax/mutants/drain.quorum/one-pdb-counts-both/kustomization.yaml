# One PDB for the whole system in place of one for each component: as long as workers are there, every API pod may be
# evicted.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: one-pdb-counts-both
  annotations:
    gauntlet.test/breaks: availability
    gauntlet.test/check: drain.quorum/eviction-refused
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: PodDisruptionBudget
      name: prod-gorax-api-pdb
    patch: |
      - op: remove
        path: /spec/selector/matchLabels/component
  - target:
      kind: PodDisruptionBudget
      name: prod-gorax-worker-pdb
    patch: |
      $patch: delete
      apiVersion: policy/v1
      kind: PodDisruptionBudget
      metadata:
        name: prod-gorax-worker-pdb
