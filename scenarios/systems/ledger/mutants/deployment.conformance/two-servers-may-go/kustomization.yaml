# The PDB of PostgreSQL lets two of three servers go at a time.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: two-servers-may-go
  annotations:
    gauntlet.test/breaks: maintenance
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy
patches:
  - target:
      kind: PodDisruptionBudget
      name: postgres
    patch: |
      - op: replace
        path: /spec/maxUnavailable
        value: 2
