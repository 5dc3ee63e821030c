# The database's volume is deleted with its pod, which is evicted while its node is frozen.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  annotations:
    gauntlet.test/breaks: database.external
    gauntlet.test/check: node.freeze/acknowledged-writes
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
