# The policy of the databases no longer says that it is about egress: its egress rule is there and means nothing.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: databases-may-leave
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
        path: /spec/policyTypes
        value: [Ingress]
