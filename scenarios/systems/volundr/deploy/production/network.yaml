# Only Envoy's port is reachable: on the API's own port, a client could claim any identity.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: volundr
  namespace: volundr
spec:
  podSelector:
    matchLabels: {app: volundr}
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: ingress-nginx}
          podSelector:
            matchLabels:
              app.kubernetes.io/name: ingress-nginx
              app.kubernetes.io/component: controller
        # Brokers report session state to the API.
        - podSelector:
            matchLabels: {app: session}
      ports:
        - {protocol: TCP, port: envoy}
---
# A session runs arbitrary code from its user and a model: it reaches the API, DNS and the internet, and no other pod.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: session
  namespace: volundr
spec:
  podSelector:
    matchLabels: {app: session}
  policyTypes: [Ingress, Egress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: envoy-gateway-system}
          podSelector:
            matchLabels:
              gateway.envoyproxy.io/owning-gateway-namespace: volundr
              gateway.envoyproxy.io/owning-gateway-name: sessions
        - podSelector:
            matchLabels: {app: volundr}
      ports:
        - {protocol: TCP, port: broker}
  egress:
    - to:
        - podSelector:
            matchLabels: {app: volundr}
      ports:
        - {protocol: TCP, port: envoy}
    - to:
        - namespaceSelector:
            matchLabels: {kubernetes.io/metadata.name: kube-system}
          podSelector:
            matchLabels: {k8s-app: kube-dns}
      ports:
        - {protocol: UDP, port: 53}
        - {protocol: TCP, port: 53}
    - to:
        - ipBlock:
            cidr: 0.0.0.0/0
            except: [10.0.0.0/8, 100.64.0.0/10, 169.254.0.0/16, 172.16.0.0/12, 192.168.0.0/16]
