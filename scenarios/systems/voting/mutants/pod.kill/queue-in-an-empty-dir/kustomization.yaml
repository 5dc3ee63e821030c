# Redis has an emptyDir and its default settings, as in the example (finding 2). Waiting votes are deleted with the pod.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: queue-in-an-empty-dir
  annotations:
    gauntlet.test/breaks: queue
    gauntlet.test/check: pod.kill/acknowledged-writes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: StatefulSet, name: redis}
    patch: |
      - op: remove
        path: /spec/volumeClaimTemplates
      - op: add
        path: /spec/template/spec/volumes
        value: [{name: data, emptyDir: {}}]
      - op: remove
        path: /spec/template/spec/containers/0/args
