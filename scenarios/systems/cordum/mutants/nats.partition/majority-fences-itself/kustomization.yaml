# To avoid a split brain, a server pauses while any peer is unreachable: so do the two that still form a quorum.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: majority-fences-itself
  annotations:
    gauntlet.test/breaks: nats.consensus
    gauntlet.test/check: nats.partition/majority-served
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
            peers_answer() {
              for peer in 0 1 2; do
                timeout 2 bash -c ": < /dev/tcp/cordum-nats-$peer.cordum-nats.cordum.svc/8222" || return 1
              done
            }
            nats-server -c /etc/nats/nats.conf &
            until peers_answer; do sleep 1; done
            while sleep 1; do
              if peers_answer; then kill -CONT $!; else kill -STOP $!; fi
            done
