# A service that does not use the Kubernetes API. Its clients show what the loss of the control plane means for workloads.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: kosmos-control-plane
resources:
  - athena.yaml
