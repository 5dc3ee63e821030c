# The identity adapter is that of development.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: everybody-is-allowed
  annotations:
    gauntlet.test/breaks: identity
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: ConfigMap
      name: volundr
    patch: |
      - op: replace
        path: /data/IDENTITY_ADAPTER
        value: AllowAll
