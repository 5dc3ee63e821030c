# A page of any origin may use the API.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: any-origin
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
      - op: add
        path: /spec/headers/accessControlAllowOriginList/-
        value: "*"
