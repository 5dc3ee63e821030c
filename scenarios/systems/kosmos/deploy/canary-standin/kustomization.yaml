# The canary for clusters without Argo Rollouts: a stand-in acts as its controller. Do not deploy it beside the real one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../canary
  - controller.yaml
