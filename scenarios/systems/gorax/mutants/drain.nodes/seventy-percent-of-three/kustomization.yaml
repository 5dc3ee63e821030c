# Seventy percent of the API's pods have to stay, which is rounded up: of three pods none may go, and no drain ends.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: seventy-percent-of-three
  annotations:
    gauntlet.test/check: drain.nodes/drain-completes
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: PodDisruptionBudget
      name: prod-gorax-api-pdb
    patch: |
      - op: replace
        path: /spec/minAvailable
        value: 70%
