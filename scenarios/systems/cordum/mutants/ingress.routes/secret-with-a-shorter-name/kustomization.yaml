# The Ingress names a Secret that does not exist. The controller still serves HTTPS, with its default certificate.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: secret-with-a-shorter-name
  annotations:
    gauntlet.test/breaks: ingress.production
    gauntlet.test/check: ingress.routes/certificate-served
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Ingress
      name: cordum
    patch: |
      - op: replace
        path: /spec/tls/0/secretName
        value: cordum-tls
