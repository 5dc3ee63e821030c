# The gateway's PodDisruptionBudget requires both pods, so their nodes cannot be drained.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: gateway-cannot-leave
  annotations:
    gauntlet.test/breaks: kubernetes.drains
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
