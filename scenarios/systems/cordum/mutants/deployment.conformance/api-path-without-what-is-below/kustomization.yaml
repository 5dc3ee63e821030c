# Only the path /api/v1 itself leads to the gateway. Whatever is below it ends at the dashboard.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: api-path-without-what-is-below
  annotations:
    gauntlet.test/breaks: ingress.production
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Ingress
      name: cordum
    patch: |
      - op: replace
        path: /spec/rules/0/http/paths/0/pathType
        value: Exact
