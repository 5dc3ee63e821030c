# The pool of the only replica fits the database, but not twice, as during a rollout.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pool-for-one-replica
  annotations:
    gauntlet.test/breaks: database.connections
    gauntlet.test/check: connection-pools/step-passes
    gauntlet.test/overlay: development
resources:
  - ../../../deploy/development
patches:
  - target: {kind: ConfigMap, name: volundr}
    patch: |
      - op: replace
        path: /data/DATABASE_MAX_POOL_SIZE
        value: "90"
