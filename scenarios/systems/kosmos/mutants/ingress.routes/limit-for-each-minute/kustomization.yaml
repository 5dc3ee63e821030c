# The limit has the right numbers for each minute in place of each second.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: limit-for-each-minute
  annotations:
    gauntlet.test/breaks: edge
    gauntlet.test/check: ingress.routes/rate-limited
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Middleware
      name: rate-limit
    patch: |
      - op: add
        path: /spec/rateLimit/period
        value: 1m
