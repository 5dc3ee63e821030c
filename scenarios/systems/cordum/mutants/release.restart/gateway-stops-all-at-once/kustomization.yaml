# A rolling restart of the gateway stops both pods before it starts new ones, which take eight seconds.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: gateway-stops-all-at-once
  annotations:
    gauntlet.test/breaks: kubernetes.keeps-serving
    gauntlet.test/check: release.restart/always-a-pod
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Deployment
      name: cordum-api-gateway
    patch: |
      - op: add
        path: /spec/strategy
        value: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 100%, maxSurge: 0}}
      - op: remove
        path: /spec/template/spec/containers/0/livenessProbe
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: STARTUP_DELAY_MS, value: "8000"}
