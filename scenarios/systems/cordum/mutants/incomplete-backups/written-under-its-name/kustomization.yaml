# Files are written under their final names and remain when the job fails: a partial backup looks complete.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: written-under-its-name
  annotations:
    gauntlet.test/breaks: nats.backup
    gauntlet.test/check: incomplete-backups/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: CronJob
      name: cordum-nats-backup
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - sh -c "$(sed 's#^part=.*#part="/backup/nats-$stamp"#; /^trap/d; /^mv /d' /scripts/nats.sh)"
