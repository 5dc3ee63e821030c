# Every rule is as promised, and Prometheus evaluates them once an hour: alerts come up to two hours late.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: rules-looked-at-once-an-hour
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: monitoring.scrape/alert-waits
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: PrometheusRule
      name: cordum-alerts
    patch: |
      - op: add
        path: /spec/groups/0/interval
        value: 1h
