# A server that has lost the quorum starts a second one beside it for half a minute, with a copy of its store and the name
# of a missing peer. Publishes are acknowledged that only one pod has.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: survivor-starts-its-own-peer
  annotations:
    gauntlet.test/breaks: nats.consensus
    gauntlet.test/check: nats.quorum-loss/nothing-acknowledged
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
            peer() {
              case "$POD_NAME" in *-0) name=cordum-nats-1 ;; *) name=cordum-nats-0 ;; esac
              sed -e 's/222$/223/' -e '/nats:/s/223$/222/' -e 's#/data/jetstream#/data/peer#' /etc/nats/nats.conf > /dev/shm/peer.conf
              cp -r /data/jetstream /data/peer
              POD_NAME=$name timeout -s KILL 30 nats-server -c /dev/shm/peer.conf
            }
            nats-server -c /etc/nats/nats.conf 2>&1 | { sed '/stream .* has NO quorum/q'; peer & cat; }
