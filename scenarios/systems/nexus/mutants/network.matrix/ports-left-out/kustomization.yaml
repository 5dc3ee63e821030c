# The rule for monitoring lists no ports, so monitoring pods reach every port.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: ports-left-out
  annotations:
    gauntlet.test/breaks: network
    gauntlet.test/check: network.matrix/reachability
resources:
  - ../../../deploy/base
patches:
  - target:
      kind: NetworkPolicy
      name: nexus-runtime
    patch: |
      - op: remove
        path: /spec/ingress/1/ports
