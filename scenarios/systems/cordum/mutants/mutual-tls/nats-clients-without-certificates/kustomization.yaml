# NATS asks its peers for a certificate, but no longer its clients. The ConfigMap does not show it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: nats-clients-without-certificates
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
        value: ["sh", "-c", "sed 's/^  verify: true/  verify: false/' /etc/nats/nats.conf > /dev/shm/nats.conf && exec nats-server -c /dev/shm/nats.conf"]
