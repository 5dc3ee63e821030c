apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: store
resources: [redis.yaml]
configMapGenerator:
  - {name: redis, files: [redis.conf, init.sh]}
