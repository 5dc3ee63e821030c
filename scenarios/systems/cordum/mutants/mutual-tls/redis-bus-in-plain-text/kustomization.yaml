# Redis clients use mutual TLS, but the cluster bus is plain text and unauthenticated.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: redis-bus-in-plain-text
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
        value:
          - sh
          - -c
          - |
            sed 's/^exec .*/& --tls-cluster no --cluster-port 16379 --cluster-announce-port 6379/' /etc/redis/conf/start.sh > /run/redis/start.sh
            exec sh /run/redis/start.sh
