# The route got the weighted service, and kept the plain one: half of the requests are divided by pods.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: old-service-stays-in-the-route
  annotations:
    gauntlet.test/breaks: canary
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: canary
resources:
  - ../../../deploy/canary
patches:
  - target: {kind: IngressRoute, name: kosmos-api}
    patch: |
      - op: add
        path: /spec/routes/0/services/-
        value: {name: zeus-orchestrator, namespace: kosmos-core, port: 8000}
