# The JWT secret is a plain value. The Secret is still used, for an unused variable.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: jwt-secret-in-the-open
  annotations:
    gauntlet.test/breaks: authentication
    gauntlet.test/check: deployment.conformance/secret-values
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/env/0/name
        value: JWT_SECRET_PREVIOUS
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: JWT_SECRET, value: change-me}
