# The init container runs the image of the API, which applies no migrations.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: migrations-by-the-api
  annotations:
    gauntlet.test/breaks: database.migrations
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: volundr
    patch: |
      - op: replace
        path: /spec/template/spec/initContainers/0/image
        value: volundr-api:latest
