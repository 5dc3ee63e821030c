# The rules for egress are there, and the policy's types leave them out: pods reach everything.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: egress-is-no-type
  annotations:
    gauntlet.test/breaks: network
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target: {kind: NetworkPolicy, name: nexus-runtime}
    patch: |
      - op: replace
        path: /spec/policyTypes
        value: [Ingress]
