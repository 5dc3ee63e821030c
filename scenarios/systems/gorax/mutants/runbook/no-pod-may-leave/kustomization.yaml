# All pods have to stay, wherever they run: the printed `kubectl drain` never ends.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: no-pod-may-leave
  annotations:
    gauntlet.test/check: runbook/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: PodDisruptionBudget}
    patch: |
      - op: replace
        path: /spec/minAvailable
        value: 100%
