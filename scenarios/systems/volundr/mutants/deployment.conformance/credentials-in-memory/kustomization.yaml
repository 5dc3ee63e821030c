# Vault's address is still set, and the store is that of development.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: credentials-in-memory
  annotations:
    gauntlet.test/breaks: credentials
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: ConfigMap, name: volundr}
    patch: |
      - op: replace
        path: /data/CREDENTIAL_STORE
        value: memory
