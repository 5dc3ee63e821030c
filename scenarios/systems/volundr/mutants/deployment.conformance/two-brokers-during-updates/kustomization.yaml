# The new broker of a session starts before the old one ends.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: two-brokers-during-updates
  annotations:
    gauntlet.test/breaks: sessions
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: session-a}
    patch: |
      - op: replace
        path: /spec/strategy
        value: {type: RollingUpdate}
