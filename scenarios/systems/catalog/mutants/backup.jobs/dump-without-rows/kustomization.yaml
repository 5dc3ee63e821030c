# The dump has the definitions of the tables and none of their rows.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: dump-without-rows
  annotations:
    gauntlet.test/breaks: kubernetes.backup-jobs
    gauntlet.test/overlay: unlisted-backup
    gauntlet.test/check: backup.jobs/data-restored
resources:
  - ../../../deploy
patches:
  - target:
      kind: CronJob
      name: catalog-dump
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value: [bash, -c, 'bash <(sed "s/--single-transaction/--no-data/" /scripts/dump.sh)']
