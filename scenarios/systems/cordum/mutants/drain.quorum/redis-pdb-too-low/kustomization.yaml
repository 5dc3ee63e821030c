# The PodDisruptionBudget of Redis allows evicting all but one node at once.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: redis-pdb-too-low
  annotations:
    gauntlet.test/breaks: redis.quorum
    gauntlet.test/check: drain.quorum/eviction-refused
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: PodDisruptionBudget
      name: cordum-redis
    patch: |
      - op: replace
        path: /spec/minAvailable
        value: 1
