# Half of an interrupted step stays, and no other run gets past it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: steps-without-a-transaction
  annotations:
    gauntlet.test/breaks: migrations
    gauntlet.test/check: release.migration/migration-completes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Job, name: gorax-migration}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: MIGRATION_WITHOUT_TRANSACTION, value: "true"}
