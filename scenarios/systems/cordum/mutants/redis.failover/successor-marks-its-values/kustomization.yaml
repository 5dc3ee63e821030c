# The readiness probe of a replica that has become a primary marks its values as possibly stale, within the values themselves.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: successor-marks-its-values
  annotations:
    gauntlet.test/breaks: redis.failover
    gauntlet.test/check: redis.failover/no-unknown-values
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
              *role:master*) rm /run/redis/was-replica && ask EVAL "for _, key in ipairs(redis.call('KEYS', '*')) do redis.pcall('APPEND', key, '?') end" 0 ;;
            esac
            exec sh /etc/redis/conf/ready.sh
      - op: replace
        path: /spec/template/spec/containers/0/readinessProbe/periodSeconds
        value: 2
