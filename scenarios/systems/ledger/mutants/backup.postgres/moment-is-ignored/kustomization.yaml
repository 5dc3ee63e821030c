# The restore replays the whole WAL, past the recovery target.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/breaks: archive
    gauntlet.test/overlay: single
    gauntlet.test/check: backup.postgres/data-restored
resources:
  - ../../../single
patches:
  - target:
      kind: CronJob
      name: postgres-restore
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value: [sh, -c, "sh -c \"$(sed '/^recovery_target_time/d' /scripts/restore.sh)\""]
