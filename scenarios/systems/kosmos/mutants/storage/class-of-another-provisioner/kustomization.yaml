# The class keeps its name, and has network volumes in place of local paths.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: class-of-another-provisioner
  annotations:
    gauntlet.test/breaks: storage.local
    gauntlet.test/check: storage/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: StorageClass, name: local-path-retain}
    patch: |
      - op: replace
        path: /provisioner
        value: driver.longhorn.io
