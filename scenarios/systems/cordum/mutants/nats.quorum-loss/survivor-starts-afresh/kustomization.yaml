# A start script repairs a server whose streams have stalled by emptying its store, and expects the peers to fill it again. Their streams
# lie in the container's own file system, so they come back empty, too.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: survivor-starts-afresh
  annotations:
    gauntlet.test/breaks: nats.durability
    gauntlet.test/check: nats.quorum-loss/messages-intact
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
            sed -e '/sync_interval/d' -e 's#store_dir:.*#store_dir: /var/tmp/jetstream#' /etc/nats/nats.conf > /dev/shm/nats.conf
            nats-server -c /dev/shm/nats.conf --pid /dev/shm/pid 2>&1 | { sed '/stream .* has NO quorum/q'; kill -9 "$(cat /dev/shm/pid)"; }
            rm -rf /var/tmp/jetstream
            exec nats-server -c /dev/shm/nats.conf
      - op: replace
        path: /spec/template/spec/containers/0/securityContext/readOnlyRootFilesystem
        value: false
