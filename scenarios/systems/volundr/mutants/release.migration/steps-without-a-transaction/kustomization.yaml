# Half of an interrupted step stays, and the init container of no new pod gets past it. The old pods keep serving.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: steps-without-a-transaction
  annotations:
    gauntlet.test/breaks: database.migrations
    gauntlet.test/check: release.migration/migration-completes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: volundr}
    patch: |
      - op: add
        path: /spec/template/spec/initContainers/0/env/-
        value: {name: MIGRATION_WITHOUT_TRANSACTION, value: "true"}
