# Scale-up was disabled temporarily and never re-enabled.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: scaling-out-disabled
  annotations:
    gauntlet.test/breaks: scaling
    gauntlet.test/check: autoscaler.load/scales-out
resources:
  - ../../../deploy/base
patches:
  - target:
      kind: HorizontalPodAutoscaler
      name: nexus-runtime
    patch: |
      - op: add
        path: /spec/behavior
        value: {scaleUp: {selectPolicy: Disabled}}
