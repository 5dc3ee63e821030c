# The gateway's budget wants both pods to stay, so that no node under one of them can be drained.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: gateway-cannot-leave
  annotations:
    gauntlet.test/check: drain.nodes/drain-completes
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: PodDisruptionBudget
      name: cordum-api-gateway
    patch: |
      - op: replace
        path: /spec/maxUnavailable
        value: 0
