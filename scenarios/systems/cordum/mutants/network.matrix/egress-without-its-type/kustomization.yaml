# The dashboard's egress policy has the policy type Ingress: it blocks the dashboard's clients and allows all egress.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: egress-without-its-type
  annotations:
    gauntlet.test/breaks: network
    gauntlet.test/check: network.matrix/reachability
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: NetworkPolicy
      name: cordum-dashboard-egress
    patch: |
      - op: replace
        path: /spec/policyTypes
        value: ["Ingress"]
