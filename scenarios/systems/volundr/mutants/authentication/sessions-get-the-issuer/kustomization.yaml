# The policy of the gateway passes the wrong claim: all users have the same identity.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: sessions-get-the-issuer
  annotations:
    gauntlet.test/breaks: tokens.sessions
    gauntlet.test/check: authentication/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: SecurityPolicy, name: sessions}
    patch: |
      - op: replace
        path: /spec/jwt/providers/0/claimToHeaders/0/claim
        value: iss
