# The Service of the scheduler has lost the label by which Prometheus finds it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: scheduler-without-its-label
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: deployment.conformance/scraped
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Service
      name: cordum-scheduler
    patch: |
      - op: replace
        path: /metadata/labels/app
        value: scheduler
