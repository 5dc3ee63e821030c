# The pod `nats-client`, in which `sh /scripts/data.sh write` publishes known messages and `verify` reads them back.
apiVersion: v1
kind: ConfigMap
metadata:
  name: nats-client
data:
  data.sh: |
    set -eu
    # `--development` as the second argument selects the single NATS of base.yaml.
    if [ "${2:-}" = --development ]; then
      export NATS_URL=nats://nats:4222
    else
      export NATS_URL=tls://cordum-nats-0.cordum-nats.cordum.svc:4222
      export NATS_CA=/tls/ca.crt NATS_CERT=/tls/tls.crt NATS_KEY=/tls/tls.key
    fi
    fail() { echo "$stream: $*"; exit 1; }
    api() { nats request --raw "\$JS.API.$1" "$2"; }
    # The reply has the sequence number, the time and the body of the message.
    message() { api "STREAM.MSG.GET.$stream" "{\"last_by_subj\": \"$subject.$1\"}"; }
    consumers() { api "CONSUMER.NAMES.$stream" '{}'; }

    for stream in CORDUM_JOBS CORDUM_SYS; do
      if [ $stream = CORDUM_JOBS ]; then subject=job.test; else subject=sys.test; fi
      case $1 in
        ping)
          api "STREAM.INFO.$stream" '{}' | grep -q '"leader"\|"num_replicas":1' || fail "it has no leader"
          consumers | grep -q '"consumers":\["' || fail "it has no consumer"
          ;;
        write)
          for number in 1 2 3 4 5; do
            nats request --raw "$subject.$number" "$(head -c 75000 /dev/urandom | base64 | tr -d '\n')"
            message $number > "/work/$subject.$number"
            grep -q '"data"' "/work/$subject.$number" || fail "message $number was not stored"
          done
          consumers > "/work/$stream.consumers"
          ;;
        delete)
          nats stream purge $stream --force > /dev/null
          message 5 | grep -q 'no message found' || fail "it still has messages"
          ;;
        verify)
          for number in 1 2 3 4 5; do
            message $number > /work/reply
            cmp -s /work/reply "/work/$subject.$number" || fail "message $number differs: $(head -c 200 /work/reply)"
          done
          consumers | cmp -s - "/work/$stream.consumers" || fail "it has other consumers: $(consumers)"
          api "STREAM.INFO.$stream" '{}' | grep -q '"num_replicas":3' || fail "it does not have three replicas"
          ;;
        unreadable)
          if message 1 | grep -q '"data"'; then fail "it can still be read"; fi
          ;;
        *) exit 2 ;;
      esac
    done
---
apiVersion: v1
kind: Pod
metadata:
  name: nats-client
  # The NetworkPolicy of NATS admits this label.
  labels: {app: nats-restore}
spec:
  terminationGracePeriodSeconds: 1
  securityContext: {runAsNonRoot: true, runAsUser: 65532, runAsGroup: 65532, fsGroup: 65532}
  containers:
    - name: main
      image: natsio/nats-box:0.14.5
      command: [sleep, "3600"]
      volumeMounts:
        - {name: scripts, mountPath: /scripts}
        - {name: tls, mountPath: /tls}
        - {name: work, mountPath: /work}
  volumes:
    - {name: scripts, configMap: {name: nats-client}}
    - {name: tls, secret: {secretName: cordum-client-tls}}
    - {name: work, emptyDir: {}}
