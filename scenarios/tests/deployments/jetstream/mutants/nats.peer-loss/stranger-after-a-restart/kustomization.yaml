# A server starts empty and under a new name: a killed one returns as a fourth peer, and the third stays away.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: stranger-after-a-restart
  annotations:
    gauntlet.test/breaks: consensus
    gauntlet.test/check: nats.peer-loss/replicas-current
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
            export SERVER_NAME="$SERVER_NAME-$(date +%s)"
            rm -rf /data/jetstream
            exec nats-server -c /etc/nats/nats.conf
