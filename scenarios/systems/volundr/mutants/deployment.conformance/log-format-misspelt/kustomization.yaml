# The setting's name has two letters swapped, so logs are as they are by default.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: log-format-misspelt
  annotations:
    gauntlet.test/breaks: logs
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: ConfigMap, name: volundr}
    patch: |
      - op: move
        from: /data/LOG_FORMAT
        path: /data/LOG_FROMAT
