# New tables use the MEMORY engine, which keeps their definitions and none of their rows.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: tables-in-memory
  annotations:
    gauntlet.test/breaks: durability
    gauntlet.test/check: mysql.restart/acknowledged-writes
resources:
  - ../../../deploy
patches:
  - target:
      kind: StatefulSet
      name: mariadb
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/args/0
        value: --default-storage-engine=MEMORY
