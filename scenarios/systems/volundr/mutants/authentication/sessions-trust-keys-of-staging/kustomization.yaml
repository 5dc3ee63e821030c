# The policy fetches the keys of another installation, so it refuses the issuer's own tokens.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: sessions-trust-keys-of-staging
  annotations:
    gauntlet.test/breaks: tokens.sessions
    gauntlet.test/check: authentication/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: SecurityPolicy, name: sessions}
    patch: |
      - op: replace
        path: /spec/jwt/providers/0/remoteJWKS/uri
        value: https://login.staging.example.com/keys
