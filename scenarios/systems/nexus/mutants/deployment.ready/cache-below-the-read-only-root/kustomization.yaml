# The cache directory is not the one that has a volume. Probes pass, and every execution fails.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: cache-below-the-read-only-root
  annotations:
    gauntlet.test/breaks: availability
    gauntlet.test/check: deployment.ready/service-answers
resources:
  - ../../../deploy/base
patches:
  - target: {kind: ConfigMap, name: nexus-runtime-config}
    patch: |
      - {op: replace, path: /data/CACHE_DIR, value: /var/cache}
