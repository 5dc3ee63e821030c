# Nodes track peers by pod IP and never resolve new addresses in DNS. After a power loss all addresses have changed.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: redis-looks-for-nobody
  annotations:
    gauntlet.test/breaks: redis.cluster
    gauntlet.test/check: store.power-loss/served-again
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: ConfigMap
      name: cordum-redis-config
    patch: |
      - op: replace
        path: /data/meet.sh
        value: "true\n"
