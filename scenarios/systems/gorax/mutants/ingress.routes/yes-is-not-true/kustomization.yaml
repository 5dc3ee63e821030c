# CORS is enabled with a YAML boolean spelling that the controller does not recognise.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: yes-is-not-true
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
        path: /metadata/annotations/nginx.ingress.kubernetes.io~1enable-cors
        value: "yes"
