# The log level was left as it was set for debugging.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: log-level-of-development
  annotations:
    gauntlet.test/breaks: settings
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: ConfigMap
      name: prod-gorax-config
    patch: |
      - op: replace
        path: /data/log-level
        value: debug
