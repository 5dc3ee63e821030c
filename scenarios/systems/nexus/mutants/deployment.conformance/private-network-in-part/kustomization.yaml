# Of 172.16.0.0/12 only the first sixteenth is left out, so pods reach the rest of it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: private-network-in-part
  annotations:
    gauntlet.test/breaks: network
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target: {kind: NetworkPolicy, name: nexus-runtime}
    patch: |
      - op: replace
        path: /spec/egress/1/to/0/ipBlock/except/1
        value: 172.16.0.0/16
