# The data is in an emptyDir, as in the example (finding 1). It is deleted with the pod.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: database-in-an-empty-dir
  annotations:
    gauntlet.test/breaks: database
    gauntlet.test/check: postgres.restart/acknowledged-writes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: StatefulSet, name: db}
    patch: |
      - op: remove
        path: /spec/volumeClaimTemplates
      - op: add
        path: /spec/template/spec/volumes
        value: [{name: data, emptyDir: {}}]
