# The Redis backup may use three CPUs. The deployment starts, but the quota then has no room for a backup.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: backup-outgrows-the-quota
  annotations:
    gauntlet.test/breaks: kubernetes.starts
    gauntlet.test/check: deployment.manifests/manifests-consistent
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: CronJob
      name: cordum-redis-backup
    patch: |
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/resources
        value: {requests: {cpu: 100m}, limits: {cpu: "3"}}
