# Staging API pods are ready as soon as they are live, with or without their database.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: staging-ready-once-it-lives
  annotations:
    gauntlet.test/breaks: staging
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: staging
resources:
  - ../../../deploy/staging
patches:
  - target:
      kind: Deployment
      name: staging-gorax-api
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/readinessProbe/httpGet/path
        value: /health/live
