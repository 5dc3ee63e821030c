apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: gorax-ingress
  labels: {app: gorax}
  annotations:
    cert-manager.io/cluster-issuer: letsencrypt
    nginx.ingress.kubernetes.io/enable-cors: "true"
    nginx.ingress.kubernetes.io/cors-allow-origin: https://gorax.io
    nginx.ingress.kubernetes.io/limit-rps: "50"
spec:
  ingressClassName: nginx
  tls:
    - hosts: [api.gorax.io, webhooks.gorax.io]
      secretName: gorax-tls
  rules:
    - host: api.gorax.io
      http: &api
        paths:
          - path: /
            pathType: Prefix
            backend:
              service:
                name: gorax-api
                port: {name: http}
    # Webhooks are taken in by the API as well.
    - host: webhooks.gorax.io
      http: *api
