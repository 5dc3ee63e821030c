# A server that restarts purges every stream. The cluster recovers, and only the client's history shows the loss.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: purged-at-a-restart
  annotations:
    gauntlet.test/breaks: consensus
    gauntlet.test/check: nats.peer-loss/messages-intact
resources:
  - ../../../deploy
patches:
  - target: {kind: StatefulSet, name: nats}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/image, value: "nats:2.12-alpine"}
      - {op: remove, path: /spec/template/spec/containers/0/args}
      - op: add
        path: /spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - |
            purge() {
              { printf 'CONNECT {}\r\nSUB reply 1\r\nPUB $JS.API.STREAM.PURGE.%s reply 0\r\n\r\n' "$1"; sleep 1; } |
                nc -w 2 "$peer.nats.bus.svc" 4222
            }
            if [ "$SERVER_NAME" = nats-0 ]; then peer=nats-1; else peer=nats-0; fi
            for stream in /data/jetstream/*/streams/*; do
              if [ -d "$stream" ]; then purge "${stream##*/}"; fi
            done
            exec nats-server -c /etc/nats/nats.conf
