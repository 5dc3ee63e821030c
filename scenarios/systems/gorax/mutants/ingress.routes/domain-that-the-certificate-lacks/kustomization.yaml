# Webhooks got a shorter domain, also under `tls`. The certificate is still the old one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: domain-that-the-certificate-lacks
  annotations:
    gauntlet.test/breaks: ingress
    gauntlet.test/check: ingress.routes/certificate-fits
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Ingress
      name: prod-gorax-ingress
    patch: |
      - op: replace
        path: /spec/rules/1/host
        value: hooks.gorax.io
      - op: replace
        path: /spec/tls/0/hosts/1
        value: hooks.gorax.io
