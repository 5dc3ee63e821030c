# The autoscaler targets a Deployment that does not exist, and never reads its metrics.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: scales-nothing
  annotations:
    gauntlet.test/breaks: troubleshooting.scaling
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/base
patches:
  - target: {kind: HorizontalPodAutoscaler, name: nexus-runtime}
    patch: |
      - op: replace
        path: /spec/scaleTargetRef/name
        value: nexus
