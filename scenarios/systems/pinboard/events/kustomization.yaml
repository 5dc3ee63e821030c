apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: pinboard
resources:
  - events.yaml
configMapGenerator:
  - name: events
    files: [nats.conf]
