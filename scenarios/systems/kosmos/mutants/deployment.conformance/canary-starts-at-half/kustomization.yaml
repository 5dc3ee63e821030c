# The canary has all documented weights, but starts with 50 percent.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: canary-starts-at-half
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
        path: /spec/strategy/canary/steps/0/setWeight
        value: 50
      - op: replace
        path: /spec/strategy/canary/steps/4/setWeight
        value: 10
