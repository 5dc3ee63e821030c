# The PVC asks for a volume that several nodes write to, of a class whose volumes are directories of one node.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: class-tied-to-a-node
  annotations:
    gauntlet.test/breaks: storage.shared
    gauntlet.test/check: storage/step-passes
resources:
  - ../../../deploy/production
  - class.yaml
patches:
  - target: {kind: PersistentVolumeClaim, name: session-a}
    patch: |
      - op: replace
        path: /spec/storageClassName
        value: one-node
