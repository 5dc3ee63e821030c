# Streams lie in the container's own file system: two servers come back empty and outvote the one that remembers.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: data-lost-with-the-process
  annotations:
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
        value: ["sh", "-c", "sed -e '/sync_interval/d' -e 's#store_dir:.*#store_dir: /var/tmp/jetstream#' /etc/nats/nats.conf > /dev/shm/nats.conf && exec nats-server -c /dev/shm/nats.conf"]
      - op: replace
        path: /spec/template/spec/containers/0/securityContext/readOnlyRootFilesystem
        value: false
