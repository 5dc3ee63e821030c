# The migration has one attempt and is never retried.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: nobody-tries-again
  annotations:
    gauntlet.test/breaks: migrations
    gauntlet.test/check: release.migration/migration-completes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Job, name: gorax-migration}
    patch: |
      - op: add
        path: /spec/backoffLimit
        value: 0
