# The backup of NATS works when triggered manually, but never runs on schedule.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: suspended
  annotations:
    gauntlet.test/breaks: nats.backup
    gauntlet.test/check: backup.nats/backup-not-suspended
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: CronJob, name: cordum-nats-backup}
    patch: |
      - op: add
        path: /spec/suspend
        value: true
