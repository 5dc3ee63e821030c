# The job that forms the Redis cluster has a schedule: after the first installation there is no cluster until midnight.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: redis-forms-at-night
  annotations:
    gauntlet.test/breaks: redis.init
    gauntlet.test/check: deployment.conformance/workload
resources:
  - ../../../deploy/k8s/production
  - schedule.yaml
patches:
  - patch: |
      $patch: delete
      apiVersion: batch/v1
      kind: Job
      metadata: {name: cordum-redis-cluster-init, namespace: cordum}
