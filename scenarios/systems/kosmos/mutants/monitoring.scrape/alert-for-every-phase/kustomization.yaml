# The alert for failed pods has lost its selector of the phase: it fires for every pod that runs.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: alert-for-every-phase
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: monitoring.scrape/alert-silent
resources:
  - ../../../deploy/production
patches:
  - target: {kind: PrometheusRule, name: kosmos-key-metrics}
    patch: |
      - op: replace
        path: /spec/groups/0/rules/0/expr
        value: kube_pod_status_phase > 0
