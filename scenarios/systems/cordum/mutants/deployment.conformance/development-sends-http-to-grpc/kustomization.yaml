# The development ingress sends requests of the API to the gateway's port for gRPC.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: development-sends-http-to-grpc
  annotations:
    gauntlet.test/breaks: ingress.dev
    gauntlet.test/check: deployment.conformance/ingress
    gauntlet.test/overlay: local
resources:
  - ../../../deploy/k8s/local
patches:
  - target:
      kind: Ingress
      name: cordum
    patch: |
      - op: replace
        path: /spec/rules/0/http/paths/0/backend/service/port
        value: {name: grpc}
