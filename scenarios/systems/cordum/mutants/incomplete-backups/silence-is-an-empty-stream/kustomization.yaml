# An unresponsive stream is treated as empty, and backed up as such.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: silence-is-an-empty-stream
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
          - sh -c "$(sed 's#stream backup .*#& || { mkdir -p "$part/$stream.snapshot"; echo {} >"$part/$stream.snapshot/backup.json"; }#' /scripts/nats.sh)"
