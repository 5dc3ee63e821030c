# Redis accepts any client certificate, even an expired one, which `tls-auth-clients optional` would reject.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: redis-looks-at-no-certificate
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
            sed 's/^exec .*/& --tls-auth-clients no/' /etc/redis/conf/start.sh > /run/redis/start.sh
            exec sh /run/redis/start.sh
