# A snapshot counts as soon as its file exists, even if incomplete, and checksums are written only if there is space. An
# unresponsive shard leaves no file and is detected.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: any-file-is-a-snapshot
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
          - sh -c "$(sed 's/^  cli -h .* --rdb .*/& || [ -f "$part\/$name" ]/; /redis-check-rdb/d; s/^(cd "$part".*/& || true/' /scripts/redis.sh)"
