# The route of / is for this very path: /health and all others lead nowhere.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: root-path-alone
  annotations:
    gauntlet.test/breaks: ingress
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Ingress, name: nexus-runtime}
    patch: |
      - op: replace
        path: /spec/rules/0/http/paths/0/pathType
        value: Exact
