# The rate has a unit, as in nginx configuration. The controller accepts only a number.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: limit-with-a-unit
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
        value: 50r/s
