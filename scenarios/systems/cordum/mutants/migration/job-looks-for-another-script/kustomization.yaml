# The job that loads the keys names a script that was renamed.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: job-looks-for-another-script
  annotations:
    gauntlet.test/breaks: migration
    gauntlet.test/check: migration/step-passes
resources:
  - ../../../deploy/k8s/production
  - ../../../deploy/k8s/migrate/copy.yaml
patches:
  - target: {kind: CronJob, name: cordum-migrate-load-redis}
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value: [sh, /scripts/redis-load.sh]
