# Each replica has as many connections as the database has for all.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pool-for-one-replica
  annotations:
    gauntlet.test/breaks: database.connections
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: ConfigMap
      name: volundr
    patch: |
      - op: replace
        path: /data/DATABASE_MAX_POOL_SIZE
        value: "90"
