# The gateway rejects invalid tokens, but accepts requests without one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: tokens-are-optional
  annotations:
    gauntlet.test/breaks: tokens.sessions
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: SecurityPolicy, name: sessions}
    patch: |
      - op: add
        path: /spec/jwt/optional
        value: true
