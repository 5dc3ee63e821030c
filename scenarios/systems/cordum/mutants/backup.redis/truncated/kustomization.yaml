# Snapshots are truncated after verification and before checksumming: the job succeeds.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: truncated
  annotations:
    gauntlet.test/breaks: redis.backup
    gauntlet.test/check: backup.redis/restore-works
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: CronJob
      name: cordum-redis-backup
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - sh -c "$(sed 's/^sync -f .*/&/; s/^(cd "$part" .*/for f in "$part"\/*.rdb; do truncate -s 4000 "$f"; done\n&/' /scripts/redis.sh)"
