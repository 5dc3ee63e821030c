# Cross-namespace routes are not enabled in Traefik, so it has no route for the API.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: routes-end-in-their-namespace
  annotations:
    gauntlet.test/breaks: edge
    gauntlet.test/check: ingress.routes/routes-answer
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: traefik
    patch: |
      - op: remove
        path: /spec/template/spec/containers/0/args/7
