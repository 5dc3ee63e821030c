# Replicas do not take over, and a node needs 25 s to start: its slots are down meanwhile, however long DNS caches.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: replicas-never-take-over
  annotations:
    gauntlet.test/breaks: redis.quorum
    gauntlet.test/check: drain.quorum/unavailability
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
            [ ! -f /data/nodes.conf ] || sleep 25
            eval "$(sed 's/^exec redis-server .*/& --cluster-replica-no-failover yes/' /etc/redis/conf/start.sh)"
