# Redis keeps to its read-only root, and the exporter beside it does not.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: sidecar-writes-anywhere
  annotations:
    gauntlet.test/breaks: security.token
    gauntlet.test/check: security.pods/confinement
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: StatefulSet
      name: cordum-redis
    patch: |
      - op: replace
        path: /spec/template/spec/containers/1/securityContext/readOnlyRootFilesystem
        value: false
