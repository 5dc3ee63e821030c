# The new overlay allows a job one second, and each takes three. Jobs are accepted and end once, but as failed.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: new-jobs-time-out
  annotations:
    gauntlet.test/breaks: migration
    gauntlet.test/check: migration/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: ConfigMap, name: cordum-timeouts}
    patch: |
      - op: replace
        path: /data/timeouts.yaml
        value: |
          dispatch_timeout_seconds: 30
          running_timeout_seconds: 1
          reconciler_interval_seconds: 1
  - target: {kind: Deployment, name: cordum-scheduler}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: JOB_DURATION_MS, value: "3000"}
