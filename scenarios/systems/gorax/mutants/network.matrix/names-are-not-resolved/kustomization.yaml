# The API may connect to its database and cannot resolve its name, as the guide prints it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: names-are-not-resolved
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
      - op: remove
        path: /spec/egress/1
