# One site may use the API. Its origin ends in a slash, which the controller does not understand: it allows all sites.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: origin-with-a-slash
  annotations:
    gauntlet.test/breaks: ingress
    gauntlet.test/check: ingress.routes/cors-as-set
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Ingress
      name: prod-gorax-ingress
    patch: |
      - op: replace
        path: /metadata/annotations/nginx.ingress.kubernetes.io~1cors-allow-origin
        value: https://gorax.io/
