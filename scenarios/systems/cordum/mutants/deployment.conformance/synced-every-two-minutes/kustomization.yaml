# NATS syncs at its default interval.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: synced-every-two-minutes
  annotations:
    gauntlet.test/breaks: nats.durability
    gauntlet.test/check: deployment.conformance/sync-interval
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: ConfigMap
      name: cordum-nats-cluster-config
    patch: |
      - op: replace
        path: /data/nats.conf
        value: "port: 4222\njetstream {store_dir: /data/jetstream}\n"
