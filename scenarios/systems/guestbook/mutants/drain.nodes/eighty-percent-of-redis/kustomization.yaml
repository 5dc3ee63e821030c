# One PDB for all of Redis: 80 % of three pods are all three, so no node with one of them can be drained.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: eighty-percent-of-redis
  annotations:
    gauntlet.test/breaks: kubernetes.drains
    gauntlet.test/check: drain.nodes/drain-completes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: PodDisruptionBudget, name: redis-follower}
    patch: |
      - op: replace
        path: /spec
        value: {minAvailable: 80%, selector: {matchLabels: {app: redis}}}
