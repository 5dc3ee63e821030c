# Pods are removed as soon as the load dips, and are missing when it returns.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: waits-for-nothing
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
        value: 0
