# The host name of the API leads to Athena.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: route-to-another-agent
  annotations:
    gauntlet.test/breaks: edge
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: IngressRoute
      name: kosmos-api
    patch: |
      - op: replace
        path: /spec/routes/0/services/0/name
        value: athena-knowledge
