# The workers' rollout is paused in the manifest: three replicas are wanted, and none is ever started.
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
