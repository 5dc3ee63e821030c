# Workers become ready, and are restarted again and again: their liveness probe targets the port on which the API listens.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: liveness-asks-the-port-of-the-api
  annotations:
    gauntlet.test/check: deployment.ready/stays-ready
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: prod-gorax-worker
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/livenessProbe/httpGet/port
        value: 8080
