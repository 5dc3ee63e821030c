# The Job refuses an empty file, and ignores the exit code of the restore.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: failed-restore-is-ignored
  annotations:
    gauntlet.test/breaks: backup
    gauntlet.test/check: backup.etcd/truncated-backup-refused
resources:
  - ../../../deploy
patches:
  - target:
      kind: CronJob
      name: etcd-restore
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value: [sh, -c, '[ -s "/backups/etcd-$BACKUP.db" ] || exit 1; sh /scripts/restore.sh || true']
