# On a quiet database, commits wait for hours until their WAL segment is full and archived.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: only-full-segments-are-archived
  annotations:
    gauntlet.test/breaks: archive
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: single
resources:
  - ../../../single
patches:
  - target:
      kind: StatefulSet
      name: postgres-single
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/args/7
        value: archive_timeout=0
