apiVersion: gateway.envoyproxy.io/v1alpha1
kind: SecurityPolicy
metadata:
  name: session-b-cors
  namespace: volundr
spec:
  targetRefs:
    - {group: gateway.networking.k8s.io, kind: HTTPRoute, name: session-b}
  cors:
    allowOrigins: ["https://volundr.example.com"]
