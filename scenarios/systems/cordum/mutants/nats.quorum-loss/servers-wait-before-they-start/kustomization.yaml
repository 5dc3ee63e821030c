# A server waits 45 s before it starts, as if that gave its peers time to come up.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: servers-wait-before-they-start
  annotations:
    gauntlet.test/breaks: nats.consensus
    gauntlet.test/check: nats.quorum-loss/served-again
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: StatefulSet
      name: cordum-nats
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/command
        value: ["sh", "-c", "sleep 45; sed -e '/sync_interval/d' /etc/nats/nats.conf > /dev/shm/nats.conf && exec nats-server -c /dev/shm/nats.conf"]
