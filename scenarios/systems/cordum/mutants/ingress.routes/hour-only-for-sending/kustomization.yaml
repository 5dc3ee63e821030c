# Only the send timeout is left. It is the read timeout that closes an idle WebSocket, after its default minute.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: hour-only-for-sending
  annotations:
    gauntlet.test/breaks: ingress.production
    gauntlet.test/check: ingress.routes/websocket-stays
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Ingress
      name: cordum
    patch: |
      - op: remove
        path: /metadata/annotations/nginx.ingress.kubernetes.io~1proxy-read-timeout
