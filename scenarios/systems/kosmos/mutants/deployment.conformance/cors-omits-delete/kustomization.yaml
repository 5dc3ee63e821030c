# Browsers may use every documented method except DELETE.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: cors-omits-delete
  annotations:
    gauntlet.test/breaks: edge
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Middleware
      name: cors-headers
    patch: |
      - op: remove
        path: /spec/headers/accessControlAllowMethods/3
