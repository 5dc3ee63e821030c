# A controller prunes objects that are missing from its cache, which is incomplete after an outage of the API. One acknowledged
# ConfigMap is lost, and everything else works.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pruned-after-the-outage
  annotations:
    gauntlet.test/overlay: cluster
    gauntlet.test/breaks: cluster.members
    gauntlet.test/check: control-plane.member-loss/acknowledged-writes
resources:
  - ../../../cluster
  - pruner.yaml
