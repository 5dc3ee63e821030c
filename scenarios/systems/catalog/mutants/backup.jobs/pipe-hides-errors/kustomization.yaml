# Without `pipefail` the job reports success when the server is down, and leaves an empty dump.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pipe-hides-errors
  annotations:
    gauntlet.test/breaks: kubernetes.backup-jobs
    gauntlet.test/overlay: unlisted-backup
    gauntlet.test/check: backup.jobs/incomplete-backup-reported
resources:
  - ../../../deploy
patches:
  - target:
      kind: CronJob
      name: catalog-dump
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value: [bash, -c, 'bash <(sed "s/-euo pipefail/-eu/" /scripts/dump.sh)']
