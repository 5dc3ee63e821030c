# After the window, all unneeded pods are removed at once, in place of a tenth a minute.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: removes-all-at-once
  annotations:
    gauntlet.test/breaks: scaling.pace
    gauntlet.test/check: autoscaler.scale-down/scales-in
resources:
  - ../../../deploy/production
patches:
  - target: {kind: HorizontalPodAutoscaler, name: zeus-hpa}
    patch: |
      - op: replace
        path: /spec/behavior/scaleDown/policies/0/value
        value: 100
