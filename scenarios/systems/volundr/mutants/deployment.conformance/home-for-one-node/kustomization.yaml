# The volume of a home can be written by pods of one node alone.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: home-for-one-node
  annotations:
    gauntlet.test/breaks: storage.shared
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: PersistentVolumeClaim
      name: home-ada
    patch: |
      - op: replace
        path: /spec/accessModes
        value: [ReadWriteOnce]
