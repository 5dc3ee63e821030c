# Replicas copy everything, but are configured never to fail over.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: replicas-never-promoted
  annotations:
    gauntlet.test/breaks: redis.failover
    gauntlet.test/check: redis.failover/replica-takeover
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: StatefulSet
      name: cordum-redis
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value: ["sh", "-c", "sed 's/^exec .*/& --cluster-replica-no-failover yes/' /etc/redis/conf/start.sh > /run/redis/start.sh && exec sh /run/redis/start.sh"]
