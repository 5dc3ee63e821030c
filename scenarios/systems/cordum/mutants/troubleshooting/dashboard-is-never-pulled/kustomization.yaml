# The dashboard image must already be on the node: a missing image is never pulled, so pods show a different status than the
# guide describes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: dashboard-is-never-pulled
  annotations:
    gauntlet.test/breaks: troubleshooting.image
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Deployment, name: cordum-dashboard}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/imagePullPolicy
        value: Never
