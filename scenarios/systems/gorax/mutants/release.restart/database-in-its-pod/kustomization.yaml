# The database's volume is deleted with its pod.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: database-in-its-pod
  annotations:
    gauntlet.test/breaks: kubernetes.keeps-data
    gauntlet.test/check: release.restart/acknowledged-writes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: StatefulSet, name: postgres}
    patch: |
      - op: remove
        path: /spec/volumeClaimTemplates
      - op: add
        path: /spec/template/spec/volumes
        value: [{name: data, emptyDir: {}}]
