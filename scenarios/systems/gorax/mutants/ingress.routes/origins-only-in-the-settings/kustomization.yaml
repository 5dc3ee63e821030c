# The allowed origins are in the ConfigMap only. The ingress answers preflights itself, and allows all origins by default.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: origins-only-in-the-settings
  annotations:
    gauntlet.test/breaks: ingress
    gauntlet.test/check: ingress.routes/cors-as-set
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Ingress, name: prod-gorax-ingress}
    patch: |
      - op: remove
        path: /metadata/annotations/nginx.ingress.kubernetes.io~1cors-allow-origin
