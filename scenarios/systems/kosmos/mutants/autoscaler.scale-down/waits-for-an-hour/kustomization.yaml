# The stabilization window is an hour: unneeded pods stay that long.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: waits-for-an-hour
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
      - op: replace
        path: /spec/behavior/scaleDown/stabilizationWindowSeconds
        value: 3600
