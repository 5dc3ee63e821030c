# A failed job is deleted at once, which hides that there is no backup.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: failed-jobs-not-kept
  annotations:
    gauntlet.test/breaks: redis.backup
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: CronJob, name: cordum-redis-backup}
    patch: |
      - op: replace
        path: /spec/failedJobsHistoryLimit
        value: 0
