apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: bus
resources: [nats.yaml]
configMapGenerator:
  - {name: nats, files: [nats.conf]}
