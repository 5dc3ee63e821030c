# Replicas cannot authenticate to their primaries, while every pod is ready and every connection is allowed.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: replicas-never-synced
  annotations:
    gauntlet.test/breaks: redis.failover
    gauntlet.test/check: network.matrix/replicas-in-sync
resources:
  - ../../redis.failover/replicas-never-synced
