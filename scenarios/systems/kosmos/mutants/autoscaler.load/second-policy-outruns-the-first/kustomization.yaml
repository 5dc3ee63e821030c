# A second policy was added as a limit, but the one that adds most counts: all pods come at once.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: second-policy-outruns-the-first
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
      - op: add
        path: /spec/behavior/scaleUp/policies/-
        value: {type: Pods, value: 8, periodSeconds: 15}
