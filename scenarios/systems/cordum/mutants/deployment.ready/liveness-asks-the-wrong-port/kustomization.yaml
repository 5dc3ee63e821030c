# The dashboard becomes ready and serves, but restarts repeatedly: its liveness probe targets a closed port.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: liveness-asks-the-wrong-port
  annotations:
    gauntlet.test/breaks: kubernetes.stays-ready
    gauntlet.test/check: deployment.ready/stays-ready
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Deployment
      name: cordum-dashboard
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/livenessProbe/httpGet/port
        value: 8090
