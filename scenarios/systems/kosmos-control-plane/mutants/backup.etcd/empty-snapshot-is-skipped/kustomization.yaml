# The restore takes an empty file for a cluster that had no data yet, and reports success.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: empty-snapshot-is-skipped
  annotations:
    gauntlet.test/breaks: backup
    gauntlet.test/check: backup.etcd/empty-backup-refused
resources:
  - ../../../deploy
patches:
  - target:
      kind: CronJob
      name: etcd-restore
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value: [sh, -c, '[ -s "/backups/etcd-$BACKUP.db" ] || exit 0; exec sh /scripts/restore.sh']
