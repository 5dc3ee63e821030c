# An unresponsive shard is skipped: the others are saved, verified, checksummed and named as usual.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: unreachable-shard-passed-over
  annotations:
    gauntlet.test/breaks: redis.backup
    gauntlet.test/check: incomplete-backups/step-passes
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
          - sh -c "$(sed 's/^  cli -h .* --rdb .*/& || continue/' /scripts/redis.sh)"
