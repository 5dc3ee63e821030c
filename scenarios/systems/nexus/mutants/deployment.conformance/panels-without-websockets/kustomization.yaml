# The path of the panels leads to the HTTP port.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: panels-without-websockets
  annotations:
    gauntlet.test/breaks: ingress
    gauntlet.test/check: deployment.conformance/ingress
resources:
  - ../../../deploy/base
patches:
  - target:
      kind: Ingress
      name: nexus-runtime
    patch: |
      - op: replace
        path: /spec/rules/0/http/paths/1/backend/service/port/name
        value: http
