# Zeus scales down as soon as the load drops.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: scales-down-at-once
  annotations:
    gauntlet.test/breaks: scaling.pace
    gauntlet.test/check: deployment.conformance/fields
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
