# All images but that of the dashboard were updated.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: dashboard-of-the-last-release
  annotations:
    gauntlet.test/breaks: images
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Deployment
      name: cordum-dashboard
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/image
        value: cordum-dashboard:v0.9.6
