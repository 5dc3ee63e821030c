# Production with the network policy as the guide prints it: findings 3 to 5 in FINDINGS.md can be reproduced here.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../production
patches:
  - target: {kind: NetworkPolicy, name: gorax-api-policy}
    patch: |
      - op: replace
        path: /spec/ingress
        value:
          - from: [{namespaceSelector: {matchLabels: {name: ingress-nginx}}}]
            ports: [{protocol: TCP, port: 8080}]
      - op: replace
        path: /spec/egress
        value:
          - to: [{namespaceSelector: {matchLabels: {name: gorax-prod}}}]
            ports: [{protocol: TCP, port: 5432}]
