# The job dumps a database that does not exist any more.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: former-database
  annotations:
    gauntlet.test/breaks: kubernetes.backup-jobs
    gauntlet.test/overlay: unlisted-backup
    gauntlet.test/check: backup.jobs/backup-job
resources:
  - ../../../deploy
patches:
  - target:
      kind: CronJob
      name: catalog-dump
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value: [bash, -c, 'bash <(sed "s/transaction catalog/transaction shop/" /scripts/dump.sh)']
