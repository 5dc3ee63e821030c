# Workers of staging scale to six pods, as its API does.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: staging-workers-scale-as-the-api-does
  annotations:
    gauntlet.test/breaks: scaling.staging
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: staging
resources:
  - ../../../deploy/staging
patches:
  - target:
      kind: HorizontalPodAutoscaler
      name: staging-gorax-worker-hpa
    patch: |
      - op: replace
        path: /spec/maxReplicas
        value: 6
