# An alert takes its severity from a label that its sum has dropped: it arrives without one, and triggers no page.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: severity-from-a-label-that-is-gone
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: monitoring.scrape/alert-fires
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: PrometheusRule, name: .*}
    patch: |
      - op: replace
        path: /spec/groups/0/rules/0/labels/severity
        value: "{{ $labels.severity }}"
