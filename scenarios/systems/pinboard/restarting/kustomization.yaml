# A NATS server that reads its certificate when it starts.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: pinboard
resources:
  - bus.yaml
