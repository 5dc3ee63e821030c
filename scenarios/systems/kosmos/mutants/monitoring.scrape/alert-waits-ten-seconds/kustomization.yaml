# The alert for unavailable replicas waits ten seconds instead of ten minutes: an ordinary rollout makes it fire.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: alert-waits-ten-seconds
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: monitoring.scrape/alert-waits
resources:
  - ../../../deploy/production
patches:
  - target: {kind: PrometheusRule, name: kosmos-key-metrics}
    patch: |
      - op: replace
        path: /spec/groups/0/rules/1/for
        value: 10s
