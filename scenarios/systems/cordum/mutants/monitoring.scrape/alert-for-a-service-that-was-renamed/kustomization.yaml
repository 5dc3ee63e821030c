# The alert selects the scheduler by its old Service name, so it never fires.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: alert-for-a-service-that-was-renamed
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: monitoring.scrape/alert-fires
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: PrometheusRule
      name: cordum-alerts
    patch: |
      - op: replace
        path: /spec/groups/0/rules/1/expr
        value: sum(up{service="cordum-job-scheduler"}) == 0
