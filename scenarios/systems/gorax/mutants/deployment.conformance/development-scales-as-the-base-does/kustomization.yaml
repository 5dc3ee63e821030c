# The workers' autoscaler keeps the minimum of the base, so two workers run although the Deployment says one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: development-scales-as-the-base-does
  annotations:
    gauntlet.test/breaks: scaling.development
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: development
resources:
  - ../../../deploy/development
patches:
  - target:
      kind: HorizontalPodAutoscaler
      name: dev-gorax-worker-hpa
    patch: |
      - op: replace
        path: /spec/minReplicas
        value: 2
