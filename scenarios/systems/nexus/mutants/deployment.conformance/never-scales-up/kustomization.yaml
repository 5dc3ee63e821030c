# The autoscaler takes pods away and adds none.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: never-scales-up
  annotations:
    gauntlet.test/breaks: scaling
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target: {kind: HorizontalPodAutoscaler, name: nexus-runtime}
    patch: |
      - op: add
        path: /spec/behavior
        value: {scaleUp: {selectPolicy: Disabled}}
