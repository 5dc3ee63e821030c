# The gateway takes eight seconds to start and has no readiness probe, so the old pods are stopped before the new ones serve.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: gateway-ready-before-it-serves
  annotations:
    gauntlet.test/breaks: kubernetes.keeps-serving
    gauntlet.test/check: release.restart/few-requests-fail
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Deployment
      name: cordum-api-gateway
    patch: |
      - op: remove
        path: /spec/template/spec/containers/0/readinessProbe
      - op: remove
        path: /spec/template/spec/containers/0/livenessProbe
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: STARTUP_DELAY_MS, value: "8000"}
