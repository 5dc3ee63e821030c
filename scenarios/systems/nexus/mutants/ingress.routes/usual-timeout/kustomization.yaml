# The annotation that keeps idle connections open was lost, so that the proxy closes them after its usual minute.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: usual-timeout
  annotations:
    gauntlet.test/breaks: ingress
    gauntlet.test/check: ingress.routes/websocket-stays
resources:
  - ../../../deploy/base
patches:
  - target:
      kind: Ingress
      name: nexus-runtime
    patch: |
      - op: remove
        path: /metadata/annotations/nginx.ingress.kubernetes.io~1proxy-read-timeout
