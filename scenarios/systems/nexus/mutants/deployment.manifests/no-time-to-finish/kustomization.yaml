# Pods have no grace period: they are killed at once, while nodes go on sending connections to them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: no-time-to-finish
  annotations:
    gauntlet.test/check: deployment.manifests/manifests-consistent
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - op: add
        path: /spec/template/spec/terminationGracePeriodSeconds
        value: 0
