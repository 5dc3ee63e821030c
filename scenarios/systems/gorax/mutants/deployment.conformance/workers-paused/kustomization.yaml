# Somebody paused the rollout of the workers and kept the manifest: there are to be three, and none is ever started.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: workers-paused
  annotations:
    gauntlet.test/breaks: production
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: prod-gorax-worker
    patch: |
      - op: add
        path: /spec/paused
        value: true
