# The alert for failed pods has the severity `warning` instead of `critical`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: failed-pods-are-only-a-warning
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: deployment.conformance/alert
resources:
  - ../../../deploy/production
patches:
  - target: {kind: PrometheusRule, name: kosmos-key-metrics}
    patch: |
      - op: replace
        path: /spec/groups/0/rules/0/labels/severity
        value: warning
