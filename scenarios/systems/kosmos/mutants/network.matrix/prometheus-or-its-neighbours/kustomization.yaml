# Two list items where one with both selectors was meant: everything in the namespace of Prometheus reaches the agents.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: prometheus-or-its-neighbours
  annotations:
    gauntlet.test/breaks: network
    gauntlet.test/check: network.matrix/reachability
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: NetworkPolicy
      name: allow-prometheus-scrape
    patch: |
      - op: replace
        path: /spec/ingress/0/from
        value:
          - namespaceSelector:
              matchLabels: {kubernetes.io/metadata.name: kosmos-observability}
          - podSelector:
              matchLabels: {app: prometheus}
