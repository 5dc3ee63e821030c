# Both documented targets are there. A third one, an amount from a time of smaller pods, adds pods at half of the memory request.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: target-for-smaller-pods
  annotations:
    gauntlet.test/breaks: scaling.production
    gauntlet.test/check: autoscaler.load/thresholds
resources:
  - ../../../deploy/production
patches:
  - target: {kind: HorizontalPodAutoscaler, name: prod-gorax-api-hpa}
    patch: |
      - op: add
        path: /spec/metrics/-
        value: {type: Resource, resource: {name: memory, target: {type: AverageValue, averageValue: 128Mi}}}
