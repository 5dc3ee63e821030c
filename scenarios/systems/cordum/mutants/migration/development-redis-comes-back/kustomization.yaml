# The old Redis was deleted on the way, and the manifests of production bring it back: it answers beside the new one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: development-redis-comes-back
  annotations:
    gauntlet.test/breaks: migration
    gauntlet.test/check: migration/step-passes
resources:
  - ../../../deploy/k8s/production
  - redis.yaml
