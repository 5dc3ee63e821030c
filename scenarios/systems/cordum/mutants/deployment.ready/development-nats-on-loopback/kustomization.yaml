# The development NATS listens on loopback only, as on a laptop: it runs, but neither its probe nor a client reaches it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: development-nats-on-loopback
  annotations:
    gauntlet.test/breaks: inventory
    gauntlet.test/check: deployment.ready/workload-starts
    gauntlet.test/overlay: base
    gauntlet.test/load-restrictor: LoadRestrictionsNone
resources:
  - ../../../deploy/k8s/base.yaml
patches:
  - target: {kind: ConfigMap, name: cordum-nats-config}
    patch: |
      - op: replace
        path: /data/nats.conf
        value: |
          listen: 127.0.0.1:4222
          jetstream {
            store_dir: /data/jetstream
            sync_interval: "1s"
          }
