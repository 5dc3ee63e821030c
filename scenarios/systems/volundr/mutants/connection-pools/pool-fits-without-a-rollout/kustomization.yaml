# Eight replicas need 96 of 97 connections. A rollout starts one more.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pool-fits-without-a-rollout
  annotations:
    gauntlet.test/breaks: database.connections
    gauntlet.test/check: connection-pools/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: ConfigMap, name: volundr}
    patch: |
      - op: replace
        path: /data/DATABASE_MAX_POOL_SIZE
        value: "12"
