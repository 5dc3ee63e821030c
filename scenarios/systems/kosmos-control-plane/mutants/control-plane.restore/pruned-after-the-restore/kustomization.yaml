# A controller prunes objects that are missing from its cache, which is incomplete after the restore. One restored ConfigMap is
# lost again.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pruned-after-the-restore
  annotations:
    gauntlet.test/overlay: cluster
    gauntlet.test/breaks: cluster.backup
    gauntlet.test/check: control-plane.restore/data-restored
resources:
  - ../../control-plane.member-loss/pruned-after-the-outage
