# The configuration of the development NATS lacks the sync interval.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: development-nats-never-sets-its-sync
  annotations:
    gauntlet.test/breaks: settings
    gauntlet.test/check: deployment.conformance/fields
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
          port: 4222
          jetstream {
            store_dir: /data/jetstream
          }
