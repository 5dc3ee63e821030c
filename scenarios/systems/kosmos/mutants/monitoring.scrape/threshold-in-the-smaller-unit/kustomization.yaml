# The alert for the memory of nodes has a threshold of 1G instead of 1Gi: it stays silent between the two.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: threshold-in-the-smaller-unit
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: monitoring.scrape/alert-waits
resources:
  - ../../../deploy/production
patches:
  - target: {kind: PrometheusRule, name: kosmos-key-metrics}
    patch: |
      - op: replace
        path: /spec/groups/0/rules/2/expr
        value: node_memory_MemAvailable_bytes < 1 * 1000 ^ 3
