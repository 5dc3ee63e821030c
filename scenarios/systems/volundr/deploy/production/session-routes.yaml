# Sessions are reached through a gateway, which asks for a valid token. The Gateway API has no policy for that; this one is Envoy
# Gateway's.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: sessions
  namespace: volundr
spec:
  gatewayClassName: envoy
  listeners:
    - name: https
      protocol: HTTPS
      port: 443
      hostname: sessions.example.com
      tls:
        certificateRefs:
          - name: volundr-tls
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: session-a
  namespace: volundr
  labels: {app: session}
spec:
  parentRefs:
    - name: sessions
  rules:
    - matches:
        - path: {type: PathPrefix, value: /a}
      backendRefs:
        - {name: session-a, port: 8081}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: session-b
  namespace: volundr
  labels: {app: session}
spec:
  parentRefs:
    - name: sessions
  rules:
    - matches:
        - path: {type: PathPrefix, value: /b}
      backendRefs:
        - {name: session-b, port: 8081}
---
# On the gateway, so that no session's route can be forgotten.
apiVersion: gateway.envoyproxy.io/v1alpha1
kind: SecurityPolicy
metadata:
  name: sessions
  namespace: volundr
spec:
  targetRefs:
    - group: gateway.networking.k8s.io
      kind: Gateway
      name: sessions
  jwt:
    providers:
      - name: issuer
        issuer: https://login.example.com
        audiences: [volundr]
        remoteJWKS:
          uri: https://login.example.com/keys
        claimToHeaders:
          - {header: x-auth-user-id, claim: sub}
