# The API image must already be on the node: a missing image is never pulled, so pods show a different status than the guide
# describes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: image-is-never-pulled
  annotations:
    gauntlet.test/breaks: troubleshooting.image
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: prod-gorax-api
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/imagePullPolicy
        value: Never
