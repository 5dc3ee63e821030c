# Vault is looked for in the pod itself, where there is none.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: vault-in-the-pod
  annotations:
    gauntlet.test/breaks: credentials
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: ConfigMap, name: volundr}
    patch: |
      - op: replace
        path: /data/VAULT_ADDRESS
        value: http://127.0.0.1:8200
