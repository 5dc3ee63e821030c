# Backups omit the consumers: every message is restored, but the delivery state is lost.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: consumers-left-out
  annotations:
    gauntlet.test/breaks: nats.backup
    gauntlet.test/check: backup.nats/data-restored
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
          - sh -c "$(sed 's/stream backup "/stream backup --no-consumers "/' /scripts/nats.sh)"
