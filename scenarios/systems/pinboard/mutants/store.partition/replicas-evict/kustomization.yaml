# Replicas have too little memory, and evict keys. The one that takes over lacks what was written long before the fault.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: replicas-evict
  annotations:
    gauntlet.test/breaks: store.has-one-primary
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
        [ -z "$primary" ] || printf '%s\n' 'maxmemory 1mb' 'maxmemory-policy allkeys-random' 'replica-ignore-maxmemory no' >> /etc/member/redis.conf
        [ -z "$primary" ] || echo "replicaof $primary 6379" >> /etc/member/redis.conf
        printf 'sentinel %s\n' "monitor board ${primary:-$POD_IP} 6379 2" 'down-after-milliseconds board 4000' \
          'failover-timeout board 10000' > /etc/member/sentinel.conf
