# An update stops both gateways before new ones are ready.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: gateways-at-once
  annotations:
    gauntlet.test/breaks: kubernetes.keeps-serving
    gauntlet.test/check: runbook/always-a-pod
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Deployment, name: cordum-api-gateway}
    patch: |
      - op: add
        path: /spec/strategy
        value: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 2}}
