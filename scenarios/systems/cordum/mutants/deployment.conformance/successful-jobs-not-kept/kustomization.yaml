# A job that has succeeded is deleted at once, and its log with it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: successful-jobs-not-kept
  annotations:
    gauntlet.test/breaks: redis.backup
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: CronJob, name: cordum-redis-backup}
    patch: |
      - op: replace
        path: /spec/successfulJobsHistoryLimit
        value: 0
