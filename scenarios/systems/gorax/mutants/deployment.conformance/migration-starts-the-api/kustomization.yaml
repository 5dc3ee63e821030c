# The migration has no command of its own, so its image does what it always does: it starts the API.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: migration-starts-the-api
  annotations:
    gauntlet.test/breaks: migrations
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Job
      name: gorax-migration
    patch: |
      - op: remove
        path: /spec/template/spec/containers/0/command
