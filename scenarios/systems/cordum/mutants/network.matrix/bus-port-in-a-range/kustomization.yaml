# A range that was to cover two ports spans the cluster bus and the exporter as well.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: bus-port-in-a-range
  annotations:
    gauntlet.test/breaks: network
    gauntlet.test/check: network.matrix/reachability
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: NetworkPolicy
      name: cordum-api-gateway-egress
    patch: |
      - op: add
        path: /spec/egress/1/ports/0/endPort
        value: 16379
