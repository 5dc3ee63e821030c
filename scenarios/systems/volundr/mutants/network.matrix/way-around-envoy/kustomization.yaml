# A range that was to cover Envoy's port spans that of the API as well: the ingress controller and sessions reach it without a
# token.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: way-around-envoy
  annotations:
    gauntlet.test/breaks: network
    gauntlet.test/check: network.matrix/reachability
resources:
  - ../../../deploy/production
patches:
  - target: {kind: NetworkPolicy, name: volundr}
    patch: |
      - op: replace
        path: /spec/ingress/0/ports/0
        value: {protocol: TCP, port: 8000, endPort: 8080}
