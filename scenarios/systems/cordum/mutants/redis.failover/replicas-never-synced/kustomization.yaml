# Replicas cannot authenticate to their primaries and hold no data; a readiness probe that only asks for an answer
# hides it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: replicas-never-synced
  annotations:
    gauntlet.test/breaks: redis.failover
    gauntlet.test/check: redis.failover/replicas-in-sync
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: StatefulSet
      name: cordum-redis
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value: ["sh", "-c", "sed 's/masterauth .*/masterauth mistaken\"/' /etc/redis/conf/start.sh > /run/redis/start.sh && exec sh /run/redis/start.sh"]
      - op: replace
        path: /spec/template/spec/containers/0/readinessProbe/exec/command
        value: ["sh", "/etc/redis/conf/alive.sh"]
