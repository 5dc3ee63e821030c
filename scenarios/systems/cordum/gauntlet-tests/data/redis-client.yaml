# The pod `redis-client`, in which `sh /scripts/data.sh write` stores known keys and `verify` reads them back.
apiVersion: v1
kind: ConfigMap
metadata:
  name: redis-client
data:
  data.sh: |
    set -eu
    # `--development` as the second argument selects the single Redis of base.yaml.
    if [ "${2:-}" = --development ]; then
      cli() { redis-cli -h redis "$@"; }
    else
      export REDISCLI_AUTH="$REDIS_PASSWORD"
      cli() { redis-cli -c -h cordum-redis-0.cordum-redis --tls --cacert /tls/ca.crt --cert /tls/tls.crt --key /tls/tls.key "$@"; }
    fi
    # expect REPLY COMMAND…
    expect() {
      wanted=$1
      shift
      reply=$(cli "$@" | paste -s -d ' ')
      [ "$reply" = "$wanted" ] || { printf '%s: expected "%.40s", got "%.200s"\n' "$*" "$wanted" "$reply"; exit 1; }
    }
    [ -f /work/large ] || head -c 300000 /dev/urandom | base64 -w 0 > /work/large

    # Each of these hash tags belongs to another shard.
    for key in 'test:{a}' 'test:{b}' 'test:{c}'; do
      case $1 in
        ping)
          expect PONG PING
          ;;
        write)
          expect OK -x SET "$key:string" < /work/large
          expect OK SET "$key:expiring" value EX 86400
          expect 1 HSET "$key:hash" field value
          expect 2 RPUSH "$key:list" first second
          expect 1 SADD "$key:set" member
          expect 1 ZADD "$key:sorted" 7 member
          expect 1-1 XADD "$key:stream" 1-1 field value
          cli EXPIRETIME "$key:expiring" > "/work/$key.expires"
          ;;
        delete)
          expect 7 DEL "$key:string" "$key:expiring" "$key:hash" "$key:list" "$key:set" "$key:sorted" "$key:stream"
          ;;
        verify)
          expect "$(cat /work/large)" GET "$key:string"
          expect -1 TTL "$key:string"
          expect value GET "$key:expiring"
          expect 'field value' HGETALL "$key:hash"
          expect 'first second' LRANGE "$key:list" 0 -1
          expect member SMEMBERS "$key:set"
          expect 'member 7' ZRANGE "$key:sorted" 0 -1 WITHSCORES
          expect '1-1 field value' XRANGE "$key:stream" - +
          # A copy carries the remaining time, so the moment shifts a little.
          shifted=$(($(cli EXPIRETIME "$key:expiring") - $(cat "/work/$key.expires")))
          [ "${shifted#-}" -le 10 ] || { echo "the expiry of $key:expiring has shifted by $shifted s"; exit 1; }
          ;;
        *) exit 2 ;;
      esac
    done
---
apiVersion: v1
kind: Pod
metadata:
  name: redis-client
  # The NetworkPolicy of Redis admits this label.
  labels: {app: redis-restore}
spec:
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532}
  containers:
    - name: main
      image: redis:7.2
      command: [sleep, "3600"]
      env:
        - name: REDIS_PASSWORD
          valueFrom: {secretKeyRef: {name: cordum-redis-secret, key: REDIS_PASSWORD}}
      volumeMounts:
        - {name: scripts, mountPath: /scripts}
        - {name: tls, mountPath: /tls}
        - {name: work, mountPath: /work}
  volumes:
    - {name: scripts, configMap: {name: redis-client}}
    - {name: tls, secret: {secretName: cordum-client-tls}}
    - {name: work, emptyDir: {}}
