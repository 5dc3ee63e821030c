# Replicas look for the pub/sub layer in their own pod, so that each streams its own events alone.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: each-replica-tells-itself
  annotations:
    gauntlet.test/breaks: events.shared
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: alternatives
resources:
  - ../../../deploy/alternatives
patches:
  - target:
      kind: ConfigMap
      name: volundr
    patch: |
      - op: replace
        path: /data/EVENTS_URL
        value: redis://localhost:6379
