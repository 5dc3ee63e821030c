# The Service still sends WebSockets to the port on which the release before took them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: port-of-another-release
  annotations:
    gauntlet.test/breaks: ingress
    gauntlet.test/check: ingress.routes/routes-answer
resources:
  - ../../../deploy/base
patches:
  - target:
      kind: Service
      name: nexus-runtime
    patch: |
      - op: replace
        path: /spec/ports/1/targetPort
        value: 3002
