# Scale-down was disabled during an incident and never re-enabled.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: scaling-in-disabled
  annotations:
    gauntlet.test/breaks: scaling.pace
    gauntlet.test/check: autoscaler.scale-down/scales-in
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: HorizontalPodAutoscaler
      name: zeus-hpa
    patch: |
      - op: add
        path: /spec/behavior/scaleDown/selectPolicy
        value: Disabled
