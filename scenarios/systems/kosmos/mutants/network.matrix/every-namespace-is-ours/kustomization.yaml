# The databases admit namespaces that have a certain label, whatever it says. Every namespace has it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: every-namespace-is-ours
  annotations:
    gauntlet.test/breaks: network
    gauntlet.test/check: network.matrix/reachability
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: NetworkPolicy
      name: db-isolation
    patch: |
      - op: replace
        path: /spec/ingress/0/from/0/namespaceSelector
        value: {matchExpressions: [{key: kubernetes.io/metadata.name, operator: Exists}]}
