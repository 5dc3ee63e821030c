# The API reaches PostgreSQL in every namespace, so that of staging too.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: databases-of-every-namespace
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
        path: /spec/egress/0/to/0/namespaceSelector
        value: {}
