# Commits are written to the log in the page cache, which is synced only every few minutes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: log-is-never-synced
  annotations:
    gauntlet.test/breaks: durability
    gauntlet.test/check: store.power-loss/acknowledged-writes
resources:
  - ../../../deploy
patches:
  - target:
      kind: StatefulSet
      name: mariadb
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/args
        value: [--innodb-flush-log-at-trx-commit=2, --innodb-flush-log-at-timeout=300, --innodb-log-file-buffering=ON, --innodb-flush-method=fsync]
