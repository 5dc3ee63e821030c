# A container of an agent may have 20 CPUs in place of 2.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: one-digit-too-many
  annotations:
    gauntlet.test/breaks: limits.bounds
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: LimitRange
      name: kosmos-default-limits
      namespace: kosmos-core
    patch: |
      - op: replace
        path: /spec/limits/0/max/cpu
        value: "20"
