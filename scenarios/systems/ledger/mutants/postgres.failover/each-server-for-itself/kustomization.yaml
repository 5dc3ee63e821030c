# Each server is a database of its own, and all take writes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/breaks: failover
    gauntlet.test/check: postgres.failover/one-primary
resources:
  - ../../../deploy
patches:
  - target:
      kind: StatefulSet
      name: postgres
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: PATRONI_SCOPE, value: $(POD_NAME)}
