# The annotation is present, but zero disables rate limiting.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: rate-limit-is-zero
  annotations:
    gauntlet.test/breaks: ingress
    gauntlet.test/check: ingress.routes/rate-limited
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Ingress
      name: prod-gorax-ingress
    patch: |
      - op: replace
        path: /metadata/annotations/nginx.ingress.kubernetes.io~1limit-rps
        value: "0"
