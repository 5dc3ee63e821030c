# Traces and metrics leave the cluster without TLS.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: traces-in-plain-text
  annotations:
    gauntlet.test/breaks: telemetry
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
        path: /data/OTEL_EXPORTER_OTLP_ENDPOINT
        value: http://telemetry.example.com
