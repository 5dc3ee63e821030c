# The scheduler's PodDisruptionBudget allows evicting all of its pods at once.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: all-schedulers-at-once
  annotations:
    gauntlet.test/breaks: pdb.services
    gauntlet.test/check: drain.quorum/eviction-refused
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: PodDisruptionBudget
      name: cordum-scheduler
    patch: |
      - op: replace
        path: /spec/maxUnavailable
        value: 100%
