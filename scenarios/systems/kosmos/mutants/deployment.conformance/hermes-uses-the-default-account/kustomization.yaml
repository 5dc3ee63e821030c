# One agent runs as the default account, to which the Role is not bound.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: hermes-uses-the-default-account
  annotations:
    gauntlet.test/breaks: account.rights
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: hermes
    patch: |
      - op: remove
        path: /spec/template/spec/serviceAccountName
