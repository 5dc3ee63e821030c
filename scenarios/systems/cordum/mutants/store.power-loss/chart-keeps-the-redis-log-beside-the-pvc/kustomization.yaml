# The PVC is mounted, and Redis writes its append-only file to another directory.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: chart-keeps-the-redis-log-beside-the-pvc
  annotations:
    gauntlet.test/breaks: helm.persistence
    gauntlet.test/check: store.power-loss/acknowledged-writes
    gauntlet.test/overlay: helm
    gauntlet.test/load-restrictor: LoadRestrictionsNone
resources:
  - ../../../rendered/helm.yaml
patches:
  - target: {kind: Deployment, name: redis}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/args
        value: [redis-server, --dir, /dev/shm, --appendonly, "yes"]
