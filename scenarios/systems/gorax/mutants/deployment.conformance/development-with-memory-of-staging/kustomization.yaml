# Workers of development have the memory of staging.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: development-with-memory-of-staging
  annotations:
    gauntlet.test/breaks: development
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: development
resources:
  - ../../../deploy/development
patches:
  - target:
      kind: Deployment
      name: dev-gorax-worker
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/resources/limits/memory
        value: 384Mi
