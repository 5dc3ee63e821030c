# An ACL protects the cached configuration from changes: services still read it, but it cannot be deleted.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: configuration-is-read-only
  annotations:
    gauntlet.test/breaks: settings.reload
    gauntlet.test/check: runbook/step-passes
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
            sed '/^exec /d' /etc/redis/conf/start.sh > /run/redis/start.sh
            . /run/redis/start.sh
            echo "user default on >$REDIS_PASSWORD ~[^c]* ~c[^f]* %R~cfg:* &* +@all" >> /run/redis/redis.conf
            exec redis-server /run/redis/redis.conf
