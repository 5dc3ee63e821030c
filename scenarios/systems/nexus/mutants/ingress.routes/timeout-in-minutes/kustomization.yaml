# An hour was written in minutes. The controller reads seconds, and answers 504 to operations that take longer.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: timeout-in-minutes
  annotations:
    gauntlet.test/breaks: ingress
    gauntlet.test/check: ingress.routes/slow-response-arrives
resources:
  - ../../../deploy/base
patches:
  - target:
      kind: Ingress
      name: nexus-runtime
    patch: |
      - op: replace
        path: /metadata/annotations/nginx.ingress.kubernetes.io~1proxy-read-timeout
        value: "60"
