# PostgreSQL's volume is of the default class, and deleted with its PVC.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: database-goes-with-its-pvc
  annotations:
    gauntlet.test/breaks: storage
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: PersistentVolumeClaim
      name: postgres-data
    patch: |
      - op: replace
        path: /spec/storageClassName
        value: local-path
