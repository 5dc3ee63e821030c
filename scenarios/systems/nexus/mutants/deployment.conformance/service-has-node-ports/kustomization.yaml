# The internal Service is exposed on every node.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: service-has-node-ports
  annotations:
    gauntlet.test/breaks: inventory
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target:
      kind: Service
      name: nexus-runtime
    patch: |
      - op: add
        path: /spec/type
        value: NodePort
