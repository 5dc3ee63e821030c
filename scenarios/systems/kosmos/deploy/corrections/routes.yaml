# 4: the only policy of kosmos-core admits only Prometheus, so it would block the API's route.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: allow-traefik
  namespace: kosmos-core
spec:
  podSelector:
    matchLabels:
      app: zeus-orchestrator
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: kosmos-ingress
          podSelector:
            matchLabels:
              app: traefik
      ports:
        - {protocol: TCP, port: 8000}
