# The ServiceMonitor asks for a label that the Service of the API does not have, besides those that it has.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: monitor-asks-for-one-label-more
  annotations:
    gauntlet.test/breaks: metrics
    gauntlet.test/check: deployment.conformance/scraped
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: ServiceMonitor
      name: gorax-api
    patch: |
      - op: add
        path: /spec/selector/matchLabels/environment
        value: production
