# The autoscaler of the workers has the thresholds of the API, 5 percent lower each.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: workers-scale-as-the-api-does
  annotations:
    gauntlet.test/breaks: scaling.production
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: HorizontalPodAutoscaler
      name: prod-gorax-worker-hpa
    patch: |
      - op: replace
        path: /spec/metrics/0/resource/target/averageUtilization
        value: 70
      - op: replace
        path: /spec/metrics/1/resource/target/averageUtilization
        value: 80
