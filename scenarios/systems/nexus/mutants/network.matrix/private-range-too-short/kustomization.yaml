# Of 192.168.0.0/16 only the first network is left out, so pods reach the rest of it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: private-range-too-short
  annotations:
    gauntlet.test/breaks: network
    gauntlet.test/check: network.matrix/reachability
resources:
  - ../../../deploy/base
patches:
  - target: {kind: NetworkPolicy, name: nexus-runtime}
    patch: |
      - op: replace
        path: /spec/egress/1/to/0/ipBlock/except/2
        value: 192.168.0.0/24
