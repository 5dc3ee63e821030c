# Six primaries and no replica: everything is ready, but failover is impossible.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: no-replicas
  annotations:
    gauntlet.test/breaks: redis.failover
    gauntlet.test/check: redis.failover/replicas-per-primary
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Job
      name: cordum-redis-cluster-init
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value: ["sh", "-c", "sh -c \"$(sed 's/--cluster-replicas 1/--cluster-replicas 0/' /etc/redis/conf/init.sh)\""]
