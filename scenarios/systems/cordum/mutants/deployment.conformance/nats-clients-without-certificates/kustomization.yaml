# NATS asks its peers for a certificate, but no longer its clients.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: nats-clients-without-certificates
  annotations:
    gauntlet.test/breaks: nats.cluster
    gauntlet.test/check: deployment.conformance/fields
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
            sync_interval: "1s"
          }
          tls {
            cert_file: /etc/nats/tls/tls.crt
            key_file: /etc/nats/tls/tls.key
            ca_file: /etc/nats/tls/ca.crt
            verify: false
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
