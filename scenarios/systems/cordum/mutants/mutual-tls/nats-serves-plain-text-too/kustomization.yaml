# NATS uses mutual TLS with clients that start a handshake, and plain text with the others.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: nats-serves-plain-text-too
  annotations:
    gauntlet.test/breaks: nats.cluster
    gauntlet.test/check: mutual-tls/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: StatefulSet
      name: cordum-nats
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/command
        value: ["sh", "-c", "(cat /etc/nats/nats.conf; echo 'allow_non_tls: true') > /dev/shm/nats.conf && exec nats-server -c /dev/shm/nats.conf"]
