# Two list items where one with both selectors was meant: every pod of every namespace reaches the exporter of Redis.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: every-namespace-gets-in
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
        path: /spec/ingress/1/from
        value:
          - namespaceSelector: {}
          - podSelector:
              matchLabels:
                app.kubernetes.io/name: prometheus
