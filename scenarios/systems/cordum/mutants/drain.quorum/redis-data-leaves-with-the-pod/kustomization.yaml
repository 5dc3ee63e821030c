# Redis keeps its data in an emptyDir: an evicted pod comes back empty, under a new identity.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: redis-data-leaves-with-the-pod
  annotations:
    gauntlet.test/breaks: redis.quorum
    gauntlet.test/check: drain.quorum/steady-state
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: StatefulSet
      name: cordum-redis
    patch: |
      - op: remove
        path: /spec/volumeClaimTemplates
      - op: add
        path: /spec/template/spec/volumes/-
        value:
          name: data
          emptyDir: {}
