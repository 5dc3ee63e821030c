# A bracket is missing in one expression, and Prometheus takes none of the rules.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: alert-with-a-mistake
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: monitoring.scrape/alert-silent
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: PrometheusRule
      name: cordum-alerts
    patch: |
      - op: replace
        path: /spec/groups/0/rules/3/expr
        value: sum(up{service="cordum-redis") == 0
