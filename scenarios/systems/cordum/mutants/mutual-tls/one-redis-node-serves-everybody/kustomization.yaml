# Five nodes of Redis ask every client for a certificate, and the sixth does not.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: one-redis-node-serves-everybody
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
            sed 's/^exec .*/case "$POD_NAME" in *-5) set -- --tls-auth-clients optional ;; esac; & "$@"/' /etc/redis/conf/start.sh > /run/redis/start.sh
            exec sh /run/redis/start.sh
