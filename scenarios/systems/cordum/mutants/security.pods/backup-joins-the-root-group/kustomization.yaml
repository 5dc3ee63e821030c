# The pod of the Redis backup has the promised group, but its container overrides that with root's.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: backup-joins-the-root-group
  annotations:
    gauntlet.test/breaks: security.hardened
    gauntlet.test/check: security.pods/confinement
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: CronJob
      name: cordum-redis-backup
    patch: |
      - op: add
        path: /spec/jobTemplate/spec/template/spec/containers/0/securityContext/runAsGroup
        value: 0
