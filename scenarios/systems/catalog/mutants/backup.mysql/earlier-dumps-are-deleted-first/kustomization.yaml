# The Job makes room before it dumps, so one that fails leaves no backup at all.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: earlier-dumps-are-deleted-first
  annotations:
    gauntlet.test/breaks: backups
    gauntlet.test/check: backup.mysql/backup-survives
resources:
  - ../../../deploy
patches:
  - target:
      kind: CronJob
      name: catalog-dump
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value: [bash, -c, 'bash <(sed "s,^mariadb-dump,rm -f /dumps/*.gz; &," /scripts/dump.sh)']
