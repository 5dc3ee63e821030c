# The policy goes by the label `name`, as the guide prints it, which namespaces do not have by themselves: the ingress
# controller is shut out, and the API cannot reach its database.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: labels-that-no-namespace-has
  annotations:
    gauntlet.test/breaks: network
    gauntlet.test/check: network.matrix/reachability
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: NetworkPolicy
      name: gorax-api-policy
    patch: |
      - op: replace
        path: /spec/ingress/0/from/0/namespaceSelector/matchLabels
        value: {name: ingress-nginx}
      - op: replace
        path: /spec/egress/0/to/0/namespaceSelector/matchLabels
        value: {name: gorax-prod}
