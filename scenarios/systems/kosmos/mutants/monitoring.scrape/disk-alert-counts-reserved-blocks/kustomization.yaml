# The disk alert reads the free bytes, which include those reserved for root, instead of the available ones.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: disk-alert-counts-reserved-blocks
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: monitoring.scrape/alert-waits
resources:
  - ../../../deploy/production
patches:
  - target: {kind: PrometheusRule, name: kosmos-key-metrics}
    patch: |
      - op: replace
        path: /spec/groups/0/rules/3/expr
        value: node_filesystem_free_bytes < 10 * 1024 ^ 3
