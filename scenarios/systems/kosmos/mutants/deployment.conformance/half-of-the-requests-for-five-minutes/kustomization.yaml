# The last step of a canary is as short as those before it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: half-of-the-requests-for-five-minutes
  annotations:
    gauntlet.test/breaks: canary
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: canary
resources:
  - ../../../deploy/canary
patches:
  - target:
      kind: Rollout
      name: zeus-orchestrator
    patch: |
      - op: replace
        path: /spec/strategy/canary/steps/5/pause/duration
        value: 5m
