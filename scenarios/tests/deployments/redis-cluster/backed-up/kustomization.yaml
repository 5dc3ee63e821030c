apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: store
resources: [../replicated, backup.yaml]
configMapGenerator:
  - {name: scripts, files: [backup.sh, restore.sh]}
replicas:
  - {name: redis, count: 3}
patches:
  - target: {kind: Job, name: init}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/env/0/value, value: "0"}
