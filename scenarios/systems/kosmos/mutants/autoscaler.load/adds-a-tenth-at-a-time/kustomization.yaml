# A zero was lost: a tenth more pods every 15 s, where they were to double.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: adds-a-tenth-at-a-time
  annotations:
    gauntlet.test/breaks: scaling.pace
    gauntlet.test/check: autoscaler.load/scale-up-pace
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: HorizontalPodAutoscaler
      name: zeus-hpa
    patch: |
      - op: replace
        path: /spec/behavior/scaleUp/policies/0/value
        value: 10
