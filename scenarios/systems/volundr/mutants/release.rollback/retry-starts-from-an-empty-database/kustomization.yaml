# A migration that finds a half-applied step drops the schema and starts over. The rollback restores the pods, but not the data.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: retry-starts-from-an-empty-database
  annotations:
    gauntlet.test/check: release.rollback/no-job-lost
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: volundr}
    patch: |
      - op: add
        path: /spec/template/spec/initContainers/0/env/-
        value: {name: MIGRATION_FROM_ZERO, value: "true"}
