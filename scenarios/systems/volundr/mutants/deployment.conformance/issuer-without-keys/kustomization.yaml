# The gateway knows the issuer of tokens, but no keys to verify them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: issuer-without-keys
  annotations:
    gauntlet.test/breaks: tokens.sessions
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: SecurityPolicy}
    patch: |
      - op: remove
        path: /spec/jwt/providers/0/remoteJWKS
