# A second Redis has no Sentinel, and only its replica writes to a volume. That copies the primary when it returns empty.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: empty-primary-wipes-its-replica
  annotations:
    gauntlet.test/breaks: kubernetes.keeps-data
    gauntlet.test/check: redis.failover/primary-returns
    gauntlet.test/overlay: sentinel
namespace: pinboard
resources:
  - ../../../sentinel
  - drafts.yaml
