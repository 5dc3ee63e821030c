# NATS syncs at its default interval. All three servers have each message, but none has it on disk.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: nats-syncs-every-two-minutes
  annotations:
    gauntlet.test/breaks: nats.durability
    gauntlet.test/check: store.power-loss/messages-intact
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: ConfigMap
      name: cordum-nats-cluster-config
    patch: |
      - op: replace
        path: /data/nats.conf
        value: |
          port: 4222
          http: 8222
          server_name: $POD_NAME
          client_advertise: $NATS_CLIENT_ADVERTISE
          jetstream {
            store_dir: /data/jetstream
            sync_interval: "2m"
          }
          tls {
            cert_file: /etc/nats/tls/tls.crt
            key_file: /etc/nats/tls/tls.key
            ca_file: /etc/nats/tls/ca.crt
            verify: true
          }
          cluster {
            name: cordum
            port: 6222
            routes = [
              nats://cordum-nats-0.cordum-nats.cordum.svc:6222
              nats://cordum-nats-1.cordum-nats.cordum.svc:6222
              nats://cordum-nats-2.cordum-nats.cordum.svc:6222
            ]
            tls {
              cert_file: /etc/nats/tls/tls.crt
              key_file: /etc/nats/tls/tls.key
              ca_file: /etc/nats/tls/ca.crt
              verify: true
            }
          }
