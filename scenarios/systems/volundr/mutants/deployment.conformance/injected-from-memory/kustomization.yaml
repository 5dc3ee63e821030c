# Secrets of sessions come from the API's memory.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: injected-from-memory
  annotations:
    gauntlet.test/breaks: injection
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: ConfigMap, name: volundr}
    patch: |
      - op: replace
        path: /data/SECRET_INJECTION
        value: memory
