# The policy goes by a label that namespaces do not have by themselves: the ingress controller is shut out.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: labels-of-a-namespace-nobody-set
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
      - op: replace
        path: /spec/ingress/0/from/0/namespaceSelector
        value: {matchLabels: {name: ingress-nginx}}
