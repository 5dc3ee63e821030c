# The controller writes the weight of the first entry only. The second keeps sending requests to the old version.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: stable-service-is-listed-twice
  annotations:
    gauntlet.test/breaks: canary
    gauntlet.test/check: release.canary/canary-weights
    gauntlet.test/overlay: canary-standin
resources:
  - ../../../deploy/canary-standin
patches:
  - target: {kind: TraefikService, name: zeus-weighted}
    patch: |
      - op: add
        path: /spec/weighted/services/-
        value: {name: zeus-stable, port: 8000, weight: 10}
