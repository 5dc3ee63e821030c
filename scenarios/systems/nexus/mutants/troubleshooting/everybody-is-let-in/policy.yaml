apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: for-a-test
  namespace: nexus-runtime
spec:
  podSelector: {}
  policyTypes: [Ingress]
  ingress: [{}]
