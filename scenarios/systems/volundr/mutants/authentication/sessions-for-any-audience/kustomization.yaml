# The policy names no audience, so a token that the issuer made for another program opens a session.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: sessions-for-any-audience
  annotations:
    gauntlet.test/breaks: tokens.sessions
    gauntlet.test/check: authentication/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: SecurityPolicy, name: sessions}
    patch: |
      - op: remove
        path: /spec/jwt/providers/0/audiences
