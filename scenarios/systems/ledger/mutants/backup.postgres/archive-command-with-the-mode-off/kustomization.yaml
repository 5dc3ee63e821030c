# The command that archives is configured, and the mode that would call it is off.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: archive-command-with-the-mode-off
  annotations:
    gauntlet.test/breaks: archive
    gauntlet.test/overlay: single
    gauntlet.test/check: backup.postgres/log-archived
resources:
  - ../../../single
patches:
  - target:
      kind: StatefulSet
      name: postgres-single
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/args/3
        value: archive_mode=off
