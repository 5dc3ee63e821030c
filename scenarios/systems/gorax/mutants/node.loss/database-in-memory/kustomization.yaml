# The database keeps its files in memory. Committed data is lost when its node loses power.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  annotations:
    gauntlet.test/breaks: kubernetes.keeps-data
    gauntlet.test/check: node.loss/acknowledged-writes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: StatefulSet, name: postgres}
    patch: |
      - op: remove
        path: /spec/volumeClaimTemplates
      - op: add
        path: /spec/template/spec/volumes
        value: [{name: data, emptyDir: {medium: Memory}}]
