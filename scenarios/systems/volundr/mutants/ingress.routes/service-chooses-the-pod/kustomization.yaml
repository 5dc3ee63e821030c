# Clients get no cookie: the controller sends them to the address of the Service, so that it need not follow pods.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: service-chooses-the-pod
  annotations:
    gauntlet.test/breaks: events.sticky
    gauntlet.test/check: ingress.routes/session-affinity
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Ingress
      name: volundr
    patch: |
      - op: add
        path: /metadata/annotations/nginx.ingress.kubernetes.io~1service-upstream
        value: "true"
