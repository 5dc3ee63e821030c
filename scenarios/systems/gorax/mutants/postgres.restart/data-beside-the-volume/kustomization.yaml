# The database's files are in the container, and its volume is empty.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: data-beside-the-volume
  annotations:
    gauntlet.test/check: postgres.restart/acknowledged-writes
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: StatefulSet
      name: postgres
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/env/0/value
        value: /tmp/pgdata
