# Workers are spread over nodes only: all of them may be in one zone.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: workers-in-one-zone
  annotations:
    gauntlet.test/breaks: zones
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: prod-gorax-worker
    patch: |
      - op: remove
        path: /spec/template/spec/topologySpreadConstraints/0
