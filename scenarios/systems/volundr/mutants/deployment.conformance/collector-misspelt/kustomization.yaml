# The setting's name lacks a part, so no collector is configured.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: collector-misspelt
  annotations:
    gauntlet.test/breaks: telemetry
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: alternatives
resources:
  - ../../../deploy/alternatives
patches:
  - target: {kind: ConfigMap, name: volundr}
    patch: |
      - op: move
        from: /data/OTEL_EXPORTER_OTLP_ENDPOINT
        path: /data/OTEL_EXPORTER_ENDPOINT
