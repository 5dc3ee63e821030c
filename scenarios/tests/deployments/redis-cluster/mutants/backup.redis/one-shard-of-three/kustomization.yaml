# Only the first shard is saved. Backup and restore both succeed, and two thirds of the keys are gone.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: one-shard-of-three
  annotations:
    gauntlet.test/breaks: backup
    gauntlet.test/check: backup.redis/data-restored
    gauntlet.test/overlay: backed-up
resources:
  - ../../../backed-up
patches:
  - target: {kind: CronJob, name: backup}
    patch: |
      - {op: replace, path: /spec/jobTemplate/spec/template/spec/containers/0/env/0/value, value: "0"}
