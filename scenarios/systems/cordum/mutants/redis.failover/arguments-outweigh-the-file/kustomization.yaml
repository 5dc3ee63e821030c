# The configuration file has the promised 5 s timeout, and an argument overrides it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: arguments-outweigh-the-file
  annotations:
    gauntlet.test/breaks: redis.failover
    gauntlet.test/check: redis.failover/node-timeout
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: StatefulSet
      name: cordum-redis
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value: ["sh", "-c", "sed '/^exec/s/$/ --cluster-node-timeout 10000/' /etc/redis/conf/start.sh > /run/redis/start.sh && exec sh /run/redis/start.sh"]
