# A rule that was to drop the scheduler's pods that are not ready drops those that are. The monitor still selects them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: monitor-drops-its-targets
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: monitoring.scrape/target-scraped
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: ServiceMonitor, name: cordum-scheduler}
    patch: |
      - op: add
        path: /spec/endpoints/0/relabelings
        value: [{sourceLabels: [__meta_kubernetes_pod_ready], regex: "true", action: drop}]
