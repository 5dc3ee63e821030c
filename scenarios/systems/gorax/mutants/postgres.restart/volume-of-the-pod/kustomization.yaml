# The database's volume is deleted with its pod.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: volume-of-the-pod
  annotations:
    gauntlet.test/check: postgres.restart/acknowledged-writes
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: StatefulSet
      name: postgres
    patch: |
      - op: remove
        path: /spec/volumeClaimTemplates
      - op: add
        path: /spec/template/spec/volumes
        value: [{name: data, emptyDir: {}}]
