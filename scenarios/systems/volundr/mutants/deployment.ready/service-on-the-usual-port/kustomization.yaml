# The Service of the API listens on port 80. The ingress finds it by its name; clients that follow the document do not.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: service-on-the-usual-port
  annotations:
    gauntlet.test/breaks: endpoints
    gauntlet.test/check: deployment.ready/service-answers
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Service
      name: volundr
    patch: |
      - op: replace
        path: /spec/ports/0/port
        value: 80
