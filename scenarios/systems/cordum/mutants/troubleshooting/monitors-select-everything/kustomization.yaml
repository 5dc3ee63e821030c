# The ServiceMonitor of the gateway selects every Service: one without its label is scraped all the same, together with others that it
# is not for.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: monitors-select-everything
  annotations:
    gauntlet.test/breaks: troubleshooting.scraping
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: ServiceMonitor, name: cordum-api-gateway}
    patch: |
      - op: replace
        path: /spec/selector
        value: {}
