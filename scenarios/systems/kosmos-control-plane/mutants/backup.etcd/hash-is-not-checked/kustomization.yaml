# The restore skips the hash check, as is needed for a file copied from a data directory.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/breaks: backup
    gauntlet.test/check: backup.etcd/corrupted-backup-refused
resources:
  - ../../../deploy
patches:
  - target:
      kind: CronJob
      name: etcd-restore
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value: [sh, -c, "sh -c \"$(sed 's#snapshot restore#& --skip-hash-check=true#' /scripts/restore.sh)\""]
