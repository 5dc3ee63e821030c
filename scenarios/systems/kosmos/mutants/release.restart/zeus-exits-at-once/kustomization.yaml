# Zeus exits immediately on SIGTERM, while nodes still send connections to it. A ready pod is always there.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: zeus-exits-at-once
  annotations:
    gauntlet.test/breaks: rolling.update
    gauntlet.test/check: release.restart/few-requests-fail
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: zeus-orchestrator}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: DRAIN_MS, value: "0"}
