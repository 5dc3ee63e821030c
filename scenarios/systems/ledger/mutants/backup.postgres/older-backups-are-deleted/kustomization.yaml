# Each backup deletes its predecessors, so no moment before last night can be recovered.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: older-backups-are-deleted
  annotations:
    gauntlet.test/breaks: archive
    gauntlet.test/check: backup.postgres/restore-works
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
        value: [sh, -c, "sh /scripts/backup.sh && ls -d /archive/base-* | head -n -1 | xargs rm -rf"]
