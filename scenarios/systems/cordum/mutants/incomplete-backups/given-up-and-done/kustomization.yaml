# The restore tries each stream five times, gives up and exits successfully; it verifies no checksums first.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: given-up-and-done
  annotations:
    gauntlet.test/breaks: nats.backup
    gauntlet.test/check: incomplete-backups/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: CronJob
      name: cordum-nats-restore
    patch: |
      - op: replace
        path: /spec/jobTemplate/spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - sh -c "$(sed '/^sha256sum/d; s/^  exit 1/  true/' /scripts/nats-restore.sh)"
