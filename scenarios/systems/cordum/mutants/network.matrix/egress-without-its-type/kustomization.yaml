# The dashboard's egress policy says that it is about ingress: it shuts the dashboard's clients out and lets the dashboard
# reach everything.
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
