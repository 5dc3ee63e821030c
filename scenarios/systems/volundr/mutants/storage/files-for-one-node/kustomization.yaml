# The files of a session are on a single-node volume. Its only pod starts, which hides the problem.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: files-for-one-node
  annotations:
    gauntlet.test/breaks: storage.shared
    gauntlet.test/check: storage/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: PersistentVolumeClaim, name: session-a}
    patch: |
      - op: replace
        path: /spec/accessModes
        value: [ReadWriteOnce]
