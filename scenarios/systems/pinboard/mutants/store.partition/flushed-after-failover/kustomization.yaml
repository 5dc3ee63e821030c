# A script of Sentinel empties the new primary, as one might for a cache. What was written long before the fault is lost.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: flushed-after-failover
  annotations:
    gauntlet.test/breaks: kubernetes.keeps-data
    gauntlet.test/check: store.partition/acknowledged-writes
    gauntlet.test/overlay: sentinel
resources:
  - ../../../sentinel
configMapGenerator:
  - name: configuration
    namespace: pinboard
    behavior: merge
    literals:
      - |
        configure.sh=set -e
        getent hosts sentinel
        primary=$(timeout 3 redis-cli -h sentinel -p 26379 sentinel get-master-addr-by-name board | head -n 1)
        cp /configuration/redis.conf /etc/member/redis.conf
        [ -z "$primary" ] || echo "replicaof $primary 6379" >> /etc/member/redis.conf
        printf 'sentinel %s\n' "monitor board ${primary:-$POD_IP} 6379 2" 'down-after-milliseconds board 4000' \
          'failover-timeout board 10000' > /etc/member/sentinel.conf
        cat > /etc/member/flush <<'END'
        #!/bin/sh
        [ "$2" != leader ] || for _ in $(seq 10); do redis-cli -e -h "$6" flushall && break; sleep 1; done
        END
        chmod +x /etc/member/flush
        echo 'sentinel client-reconfig-script board /etc/member/flush' >> /etc/member/sentinel.conf
