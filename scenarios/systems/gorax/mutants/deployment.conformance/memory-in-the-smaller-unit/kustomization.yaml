# The memory limit of the workers is a decimal gigabyte: 7 percent less than what is promised.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: memory-in-the-smaller-unit
  annotations:
    gauntlet.test/breaks: memory
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: prod-gorax-worker
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/resources/limits/memory
        value: 1G
