# The dump is written to the container's own file system, and is lost with its pod.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: dump-beside-the-volume
  annotations:
    gauntlet.test/breaks: kubernetes.backup-jobs
    gauntlet.test/overlay: unlisted-backup
    gauntlet.test/check: backup.jobs/backup-not-empty
resources:
  - ../../../deploy
patches:
  - target:
      kind: CronJob
      name: catalog-dump
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value: [bash, -c, 'bash <(sed "s,/dumps/,/tmp/,g" /scripts/dump.sh)']
