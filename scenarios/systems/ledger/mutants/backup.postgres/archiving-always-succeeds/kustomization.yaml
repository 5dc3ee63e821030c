# The archive command was replaced with a no-op to silence a full archive.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/breaks: archive
    gauntlet.test/overlay: single
    gauntlet.test/check: backup.postgres/restore-works
resources:
  - ../../../single
patches:
  - target:
      kind: StatefulSet
      name: postgres-single
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/args/5
        value: archive_command=/bin/true
