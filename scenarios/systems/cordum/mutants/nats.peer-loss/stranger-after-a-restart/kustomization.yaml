# A server takes a new name on each start: it rejoins as a fourth peer, and the third never returns.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: stranger-after-a-restart
  annotations:
    gauntlet.test/breaks: nats.consensus
    gauntlet.test/check: nats.peer-loss/replicas-current
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: StatefulSet
      name: cordum-nats
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/command
        value: ["sh", "-c", "sed -e '/sync_interval/d' -e \"s/server_name:.*/server_name: $POD_NAME-$(date +%s)/\" /etc/nats/nats.conf > /dev/shm/nats.conf && exec nats-server -c /dev/shm/nats.conf"]
