# The memory target of the workers is ten points too high. High CPU load still adds pods up to the maximum.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: workers-wait-for-full-memory
  annotations:
    gauntlet.test/breaks: scaling.production
    gauntlet.test/check: autoscaler.load/thresholds
resources:
  - ../../../deploy/production
patches:
  - target: {kind: HorizontalPodAutoscaler, name: prod-gorax-worker-hpa}
    patch: |
      - op: replace
        path: /spec/metrics/1/resource/target/averageUtilization
        value: 95
