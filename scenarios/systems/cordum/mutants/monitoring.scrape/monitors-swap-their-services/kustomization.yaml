# Two monitors set each other's `service` label, so the loss of the gateway is reported as that of the scheduler.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: monitors-swap-their-services
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: monitoring.scrape/alert-waits
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: ServiceMonitor, name: cordum-api-gateway}
    patch: |
      - op: add
        path: /spec/endpoints/0/relabelings
        value: [{targetLabel: service, replacement: cordum-scheduler}]
  - target: {kind: ServiceMonitor, name: cordum-scheduler}
    patch: |
      - op: add
        path: /spec/endpoints/0/relabelings
        value: [{targetLabel: service, replacement: cordum-api-gateway}]
