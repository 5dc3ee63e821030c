# A start script repairs stalled consumers by deleting their state, at each start and when the first peer is lost. The
# messages stay, and are all redelivered.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: consumers-start-afresh
  annotations:
    gauntlet.test/breaks: nats.durability
    gauntlet.test/check: nats.peer-loss/consumer-resumes
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: StatefulSet
      name: cordum-nats
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/command
        value:
          - sh
          - -c
          - |
            repair() { find /data \( -name o.dat -o -path '*/_js_/C-*' \) -delete; }
            # Duplicate routes are closed while the cluster forms, before there are consumers.
            await_lost_peer() {
              while read -r line; do
                echo "$line"
                case $line in *"Router connection closed"*) find /data -name o.dat | grep -q . && return ;; esac
              done
            }
            repair
            nats-server -c /etc/nats/nats.conf --pid /dev/shm/pid 2>&1 | { await_lost_peer; kill -9 "$(cat /dev/shm/pid)"; }
            repair
            exec nats-server -c /etc/nats/nats.conf
