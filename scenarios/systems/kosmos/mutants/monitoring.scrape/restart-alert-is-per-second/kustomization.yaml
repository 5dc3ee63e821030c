# The restart alert uses `rate` instead of `increase`: it needs five restarts a second, not five in an hour.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: restart-alert-is-per-second
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: monitoring.scrape/alert-waits
resources:
  - ../../../deploy/production
patches:
  - target: {kind: PrometheusRule, name: kosmos-key-metrics}
    patch: |
      - op: replace
        path: /spec/groups/0/rules/4/expr
        value: rate(kube_pod_container_status_restarts_total[1h]) > 5
