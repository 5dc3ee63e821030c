# The script does not wait until NetworkPolicies admit its pod, and the Job has one attempt. With --ideal it passes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  annotations:
    gauntlet.test/breaks: redis.backup
    gauntlet.test/check: backup.redis/backup-job
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: CronJob
      name: cordum-redis-backup
    patch: |
      - op: add
        path: /spec/jobTemplate/spec/backoffLimit
        value: 0
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - sh -c "$(sed '/^ *reach "/d' /scripts/redis.sh)"
