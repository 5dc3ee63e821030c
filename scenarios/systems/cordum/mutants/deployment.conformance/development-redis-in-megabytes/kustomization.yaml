# The memory limit of the development Redis is 512M, which is less than 512Mi.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: development-redis-in-megabytes
  annotations:
    gauntlet.test/breaks: inventory
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: base
    gauntlet.test/load-restrictor: LoadRestrictionsNone
resources:
  - ../../../deploy/k8s/base.yaml
patches:
  - target: {kind: Deployment, name: redis}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/resources/limits/memory
        value: 512M
