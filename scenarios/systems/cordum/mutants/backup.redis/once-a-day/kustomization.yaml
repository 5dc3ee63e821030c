# The schedule has a zero too many: the backup runs at midnight, and not every hour.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: once-a-day
  annotations:
    gauntlet.test/breaks: redis.backup
    gauntlet.test/check: backup.redis/backup-schedule
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: CronJob, name: cordum-redis-backup}
    patch: |
      - op: replace
        path: /spec/schedule
        value: "0 0 * * *"
