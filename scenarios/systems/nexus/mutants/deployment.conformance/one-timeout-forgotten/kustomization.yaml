# The ingress waits an hour for what it reads, and a minute for what it sends.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: one-timeout-forgotten
  annotations:
    gauntlet.test/breaks: ingress
    gauntlet.test/check: deployment.conformance/ingress
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Ingress, name: nexus-runtime}
    patch: |
      - op: remove
        path: /metadata/annotations/nginx.ingress.kubernetes.io~1proxy-send-timeout
