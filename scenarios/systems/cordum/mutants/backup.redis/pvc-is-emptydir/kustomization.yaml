# Jobs succeed but write to a volume that is deleted with their pod.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pvc-is-emptydir
  annotations:
    gauntlet.test/breaks: redis.backup
    gauntlet.test/check: backup.redis/backup-files
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: CronJob
      name: cordum-redis-backup
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/volumes/2
        value:
          name: backups
          emptyDir: {}
