# A job stays assigned to a lost scheduler for ten minutes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: jobs-come-again-after-ten-minutes
  annotations:
    gauntlet.test/breaks: scheduler.locking
    gauntlet.test/check: worker.loss/no-job-lost
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: ConfigMap
      name: cordum-timeouts
    patch: |
      - op: replace
        path: /data/timeouts.yaml
        value: "dispatch_timeout_seconds: 600\nrunning_timeout_seconds: 600\nreconciler_interval_seconds: 5\n"
