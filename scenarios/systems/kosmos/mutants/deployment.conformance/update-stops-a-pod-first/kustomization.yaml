# One pod of Zeus is stopped before its successor is ready.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: update-stops-a-pod-first
  annotations:
    gauntlet.test/breaks: rolling.update
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: zeus-orchestrator
    patch: |
      - op: replace
        path: /spec/strategy/rollingUpdate/maxUnavailable
        value: 1
