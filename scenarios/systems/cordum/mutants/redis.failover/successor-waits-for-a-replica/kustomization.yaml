# A primary takes no write without a replica. The only replica of a shard takes over in time, and then has none itself.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: successor-waits-for-a-replica
  annotations:
    gauntlet.test/breaks: redis.failover
    gauntlet.test/check: redis.failover/shard-served-again
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: StatefulSet, name: cordum-redis}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - |
            sed 's/^exec .*/& --min-replicas-to-write 1/' /etc/redis/conf/start.sh > /run/redis/start.sh
            exec sh /run/redis/start.sh
