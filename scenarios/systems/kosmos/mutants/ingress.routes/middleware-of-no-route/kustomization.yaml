# The limit is there, and no route refers to it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: middleware-of-no-route
  annotations:
    gauntlet.test/breaks: edge
    gauntlet.test/check: ingress.routes/rate-limited
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: IngressRoute
      name: kosmos-api
    patch: |
      - op: remove
        path: /spec/routes/0/middlewares/0
