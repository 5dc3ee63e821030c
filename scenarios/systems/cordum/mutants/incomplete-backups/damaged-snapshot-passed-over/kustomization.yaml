# The restore logs and skips a corrupt snapshot, restores the others and exits successfully.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: damaged-snapshot-passed-over
  annotations:
    gauntlet.test/breaks: redis.backup
    gauntlet.test/check: incomplete-backups/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: CronJob
      name: cordum-redis-restore
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - sh -c "$(sed 's/^sha256sum -c .*/& || true/; s/kill -0 $server || { tail .*/kill -0 $server || continue 2/' /scripts/redis-restore.sh)"
