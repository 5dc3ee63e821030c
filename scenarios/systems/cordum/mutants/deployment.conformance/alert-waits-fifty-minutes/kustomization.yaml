# One digit too many: the alert of the gateway waits 50 minutes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: alert-waits-fifty-minutes
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: deployment.conformance/alert
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: PrometheusRule, name: cordum-alerts}
    patch: |
      - op: replace
        path: /spec/groups/0/rules/0/for
        value: 50m
