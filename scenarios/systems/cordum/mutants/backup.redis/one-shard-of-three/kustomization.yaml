# The guide to the letter: the snapshot of cordum-redis-0's shard alone, whole and under its right name.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: one-shard-of-three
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
          - sh -c "$(sed 's/^echo "$primaries" | while/echo "$primaries" | grep "^$own" | while/; s# "$part/redis-$stamp".[*].rdb /backup/# /backup/#' /scripts/redis.sh)"
