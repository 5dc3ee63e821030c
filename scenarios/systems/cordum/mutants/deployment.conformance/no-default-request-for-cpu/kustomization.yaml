# The default request for CPU is missing. Kubernetes takes the limit in its place, five times as much.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: no-default-request-for-cpu
  annotations:
    gauntlet.test/breaks: limits
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: LimitRange
      name: cordum-limits
    patch: |
      - op: remove
        path: /spec/limits/0/defaultRequest/cpu
