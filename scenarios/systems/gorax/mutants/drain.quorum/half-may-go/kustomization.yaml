# Half of three workers may be unavailable, which is rounded up: two of them are evicted at once.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: half-may-go
  annotations:
    gauntlet.test/breaks: availability
    gauntlet.test/check: drain.quorum/eviction-refused
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: PodDisruptionBudget
      name: prod-gorax-worker-pdb
    patch: |
      - op: remove
        path: /spec/minAvailable
      - op: add
        path: /spec/maxUnavailable
        value: 50%
