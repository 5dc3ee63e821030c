# Every backup is a copy of the first one under a fresh name: as if a snapshot were fetched only where there is none yet.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: stale-snapshot
  annotations:
    gauntlet.test/breaks: redis.backup
    gauntlet.test/check: backup.redis/data-restored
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
          - sh -c "$(sed 's#^  cli -h .* --rdb .*#  [ -f "/backup/.$host" ] || cli -h "$host" --rdb "/backup/.$host"; cp "/backup/.$host" "$part/$name"#' /scripts/redis.sh)"
