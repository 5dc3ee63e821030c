# Redis writes its append-only file, and leaves it to Linux when that reaches the disk.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: chart-never-syncs-the-redis-log
  annotations:
    gauntlet.test/breaks: helm.persistence
    gauntlet.test/check: deployment.conformance/sync-interval
    gauntlet.test/overlay: helm
    gauntlet.test/load-restrictor: LoadRestrictionsNone
resources:
  - ../../../rendered/helm.yaml
patches:
  - target: {kind: Deployment, name: redis}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/args
        value: [redis-server, --dir, /data, --appendonly, "yes", --appendfsync, "no"]
