# A rule that is to drop a label names it under `sourceLabels` instead of `regex`. The operator rejects the whole monitor.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: monitor-with-an-invalid-rule
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: monitoring.scrape/target-scraped
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: ServiceMonitor, name: cordum-scheduler}
    patch: |
      - op: add
        path: /spec/endpoints/0/metricRelabelings
        value: [{sourceLabels: [container], action: labeldrop}]
