# The account of the agents no longer gives its token to pods.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: account-without-a-token
  annotations:
    gauntlet.test/breaks: account
    gauntlet.test/check: deployment.conformance/security
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: ServiceAccount
      name: kosmos-agent
    patch: |
      - op: add
        path: /automountServiceAccountToken
        value: false
