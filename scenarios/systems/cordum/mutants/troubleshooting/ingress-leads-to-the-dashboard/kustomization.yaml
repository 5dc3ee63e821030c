# The Ingress routes everything to the dashboard, which proxies API requests: there is a response even when the gateway is down.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: ingress-leads-to-the-dashboard
  annotations:
    gauntlet.test/breaks: troubleshooting.gateway
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Ingress, name: cordum}
    patch: |
      - op: remove
        path: /spec/rules/0/http/paths/0
      - op: remove
        path: /spec/rules/0/http/paths/0
