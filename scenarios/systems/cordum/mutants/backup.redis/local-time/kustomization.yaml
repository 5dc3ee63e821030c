# The time in the name is that of Tokyo and claims to be UTC.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: local-time
  annotations:
    gauntlet.test/breaks: redis.backup
    gauntlet.test/check: backup.redis/backup-files
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: CronJob
      name: cordum-redis-backup
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value: ["sh", "-c", "sh -c \"$(sed 's/date -u/TZ=JST-9 date/' /scripts/redis.sh)\""]
