# The image of the API has the tag of all releases of version 1.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: tag-that-moves
  annotations:
    gauntlet.test/breaks: images
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: prod-gorax-api
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/image
        value: gorax/api:v1
