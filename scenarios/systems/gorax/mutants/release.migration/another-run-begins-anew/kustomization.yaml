# A run after an interrupted one deletes everything and begins with the first step.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: another-run-begins-anew
  annotations:
    gauntlet.test/breaks: workflows
    gauntlet.test/check: release.migration/no-job-lost
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Job, name: gorax-migration}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: MIGRATION_FROM_ZERO, value: "true"}
