# Without `set -e` the script reports success when it cannot reach the server.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: backup-ignores-errors
  annotations:
    gauntlet.test/breaks: archive
    gauntlet.test/check: backup.postgres/incomplete-backup-reported
    gauntlet.test/overlay: single
resources:
  - ../../../single
patches:
  - target:
      kind: CronJob
      name: postgres-backup
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value: [sh, -c, "sh -c \"$(sed '/^set -e/d' /scripts/backup.sh)\""]
