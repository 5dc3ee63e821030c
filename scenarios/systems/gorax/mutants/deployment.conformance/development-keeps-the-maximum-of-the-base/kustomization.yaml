# The workers' autoscaler of development scales up to ten pods, as that of staging does.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: development-keeps-the-maximum-of-the-base
  annotations:
    gauntlet.test/breaks: scaling.development
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: development
resources:
  - ../../../deploy/development
patches:
  - target: {kind: HorizontalPodAutoscaler, name: dev-gorax-worker-hpa}
    patch: |
      - op: replace
        path: /spec/maxReplicas
        value: 10
