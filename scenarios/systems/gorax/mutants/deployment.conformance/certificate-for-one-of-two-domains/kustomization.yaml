# TLS is set up for the domain of the API only, and not for that of webhooks.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: certificate-for-one-of-two-domains
  annotations:
    gauntlet.test/breaks: ingress
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Ingress
      name: prod-gorax-ingress
    patch: |
      - op: remove
        path: /spec/tls/0/hosts/1
