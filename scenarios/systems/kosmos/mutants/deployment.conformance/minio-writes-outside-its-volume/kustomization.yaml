# MinIO mounts its PVC, but stores objects in the container's file system.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: minio-writes-outside-its-volume
  annotations:
    gauntlet.test/breaks: storage
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: StatefulSet
      name: minio
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/args/1
        value: /tmp/data
