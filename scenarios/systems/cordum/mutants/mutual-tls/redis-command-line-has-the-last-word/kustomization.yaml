# The Redis configuration requires client certificates, but the command line overrides it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: redis-command-line-has-the-last-word
  annotations:
    gauntlet.test/breaks: redis.cluster
    gauntlet.test/check: mutual-tls/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: StatefulSet
      name: cordum-redis
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/command
        value: ["sh", "-c", "sed 's/^exec .*/& --tls-auth-clients optional/' /etc/redis/conf/start.sh > /run/redis/start.sh && exec sh /run/redis/start.sh"]
