# The ingress policy of Redis selects a label that no pod has, so all traffic is allowed.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: redis-policy-selects-nothing
  annotations:
    gauntlet.test/breaks: network
    gauntlet.test/check: network.matrix/reachability
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: NetworkPolicy
      name: cordum-redis-ingress
    patch: |
      - op: replace
        path: /spec/podSelector/matchLabels
        value: {app: cordum-redis}
