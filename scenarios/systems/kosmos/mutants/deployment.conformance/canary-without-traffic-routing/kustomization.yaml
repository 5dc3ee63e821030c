# No router applies the weights, so replica counts only approximate them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: canary-without-traffic-routing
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
      - op: remove
        path: /spec/strategy/canary/trafficRouting
