# Athena's startup probe runs twice as often, which halves the time allowed for startup.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: half-the-time-to-start
  annotations:
    gauntlet.test/breaks: health.startup
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: athena-knowledge
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/startupProbe/periodSeconds
        value: 5
