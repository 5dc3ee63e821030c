apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: gorax-worker-policy
  namespace: gorax-prod
spec:
  podSelector:
    matchLabels: {component: worker}
  policyTypes: [Ingress]
