# The restore unpacks through a pipe, which hides the exit code of gzip, and skips `pg_verifybackup` to save time.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: checksums-are-ignored
  annotations:
    gauntlet.test/breaks: archive
    gauntlet.test/overlay: single
    gauntlet.test/check: backup.postgres/corrupted-backup-refused
resources:
  - ../../../single
patches:
  - target: {kind: CronJob, name: postgres-restore}
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - sh -c "$(sed -e '/^pg_verifybackup/d' -e 's/^tar -xzf \([^ ]*\)/gzip -dc \1 | tar -xf -/' /scripts/restore.sh)"
