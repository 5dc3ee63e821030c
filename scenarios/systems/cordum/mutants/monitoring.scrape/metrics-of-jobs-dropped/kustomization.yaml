# A rule that was to drop the buckets of one histogram drops every metric of jobs. The scheduler is scraped and up.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: metrics-of-jobs-dropped
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: monitoring.scrape/metric-there
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: ServiceMonitor, name: cordum-scheduler}
    patch: |
      - op: add
        path: /spec/endpoints/0/metricRelabelings
        value: [{sourceLabels: [__name__], regex: "cordum_jobs_.*", action: drop}]
