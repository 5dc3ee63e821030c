# The migration asks its Secret for `database_url`, where the key has a dash: its container is never created.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: migration-asks-for-another-key
  annotations:
    gauntlet.test/check: deployment.ready/job-ends
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Job
      name: gorax-migration
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/env/0/valueFrom/secretKeyRef/key
        value: database_url
