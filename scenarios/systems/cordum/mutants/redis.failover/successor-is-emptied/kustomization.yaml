# Redis is treated as a cache: the readiness probe flushes a promoted replica to avoid serving stale values.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: successor-is-emptied
  annotations:
    gauntlet.test/breaks: redis.failover
    gauntlet.test/check: redis.failover/replicated-writes
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: StatefulSet, name: cordum-redis}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/readinessProbe/exec/command
        value:
          - sh
          - -c
          - |
            . /etc/redis/conf/cli.sh
            case "$(ask INFO replication)" in
              *role:slave*) touch /run/redis/was-replica ;;
              *role:master*) rm /run/redis/was-replica && ask FLUSHALL ;;
            esac
            exec sh /etc/redis/conf/ready.sh
      - op: replace
        path: /spec/template/spec/containers/0/readinessProbe/periodSeconds
        value: 2
