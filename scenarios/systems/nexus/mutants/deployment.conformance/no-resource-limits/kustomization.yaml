# The runtime has requests, but no limits.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: no-resource-limits
  annotations:
    gauntlet.test/breaks: resources
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target:
      kind: Deployment
      name: nexus-runtime
    patch: |
      - op: remove
        path: /spec/template/spec/containers/0/resources/limits
