# The ConfigMap is right, but a variable of the container takes precedence.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: identity-adapter-is-overridden
  annotations:
    gauntlet.test/breaks: identity
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: volundr
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: IDENTITY_ADAPTER, value: AllowAll}
