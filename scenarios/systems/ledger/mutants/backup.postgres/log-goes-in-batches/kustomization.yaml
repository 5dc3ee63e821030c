# WAL files are buffered beside the server until there are sixteen, so the last ones never reach the archive.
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
        value: >-
          archive_command=mkdir -p /tmp/batch && cp "%p" "/tmp/batch/%f" &&
          if [ $(ls /tmp/batch | wc -l) -ge 16 ]; then mkdir -p /archive/log && mv /tmp/batch/* /archive/log; fi
