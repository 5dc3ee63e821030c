# No replica takes over, and the cluster does not require full slot coverage: its state stays `ok` while a third of the keys is
# gone.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: cluster-is-ok-without-a-shard
  annotations:
    gauntlet.test/breaks: redis.failover
    gauntlet.test/check: redis.failover/slots-served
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
            sed 's/^exec .*/& --cluster-replica-no-failover yes --cluster-require-full-coverage no/' /etc/redis/conf/start.sh > /run/redis/start.sh
            exec sh /run/redis/start.sh
