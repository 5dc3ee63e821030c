apiVersion: v1
kind: Namespace
metadata:
  name: ingress-nginx
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: ingress-nginx-controller
  namespace: ingress-nginx
data:
  ssl-protocols: TLSv1 TLSv1.1 TLSv1.2 TLSv1.3
  # The controller's default ciphers need TLS 1.2.
  ssl-ciphers: DEFAULT:@SECLEVEL=0
