# An update of Zeus stops all three pods before it starts new ones, which take ten seconds.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: zeus-stops-all-at-once
  annotations:
    gauntlet.test/check: release.restart/always-a-pod
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: zeus-orchestrator
    patch: |
      - op: replace
        path: /spec/strategy/rollingUpdate
        value: {maxSurge: 0, maxUnavailable: 100%}
      - op: add
        path: /spec/template/spec/initContainers
        value:
          - {name: warm-up, image: "busybox:1.36", command: [sleep, "10"]}
