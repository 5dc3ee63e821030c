# The default request for memory is in decimal megabytes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: default-memory-in-the-smaller-unit
  annotations:
    gauntlet.test/breaks: limits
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
        path: /spec/limits/0/defaultRequest/memory
        value: 128M
