# The redirect is forced with a value that the controller does not recognise, and the default redirect was disabled for a health
# check.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: plain-http-stays-plain
  annotations:
    gauntlet.test/breaks: ingress.production
    gauntlet.test/check: ingress.routes/https-redirect
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Ingress
      name: cordum
    patch: |
      - op: replace
        path: /metadata/annotations/nginx.ingress.kubernetes.io~1force-ssl-redirect
        value: "yes"
      - op: add
        path: /metadata/annotations/nginx.ingress.kubernetes.io~1ssl-redirect
        value: "false"
