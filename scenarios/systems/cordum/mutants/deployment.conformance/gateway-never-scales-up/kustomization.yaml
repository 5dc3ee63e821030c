# The autoscaler of the gateway has the right bounds and targets, and may not add pods.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: gateway-never-scales-up
  annotations:
    gauntlet.test/breaks: scaling
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: HorizontalPodAutoscaler
      name: cordum-api-gateway
    patch: |
      - op: add
        path: /spec/behavior
        value: {scaleUp: {selectPolicy: Disabled}}
