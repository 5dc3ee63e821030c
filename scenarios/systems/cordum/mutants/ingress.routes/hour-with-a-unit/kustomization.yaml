# The idle timeout has a unit, as in nginx configuration. The controller accepts only a number.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: hour-with-a-unit
  annotations:
    gauntlet.test/breaks: ingress.production
    gauntlet.test/check: ingress.routes/timeouts-as-set
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Ingress
      name: cordum
    patch: |
      - op: replace
        path: /metadata/annotations/nginx.ingress.kubernetes.io~1proxy-read-timeout
        value: 3600s
      - op: replace
        path: /metadata/annotations/nginx.ingress.kubernetes.io~1proxy-send-timeout
        value: 3600s
