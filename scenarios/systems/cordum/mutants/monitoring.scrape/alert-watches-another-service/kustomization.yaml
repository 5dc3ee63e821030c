# The scheduler's alert was copied from the gateway's and still selects that. It fires when all targets are lost, but not
# when only the schedulers are.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: alert-watches-another-service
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
      - op: replace
        path: /spec/groups/0/rules/1/expr
        value: sum(up{service="cordum-api-gateway"}) == 0
