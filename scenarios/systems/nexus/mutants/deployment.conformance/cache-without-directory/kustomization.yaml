# The setting for the cache's directory is missing from the ConfigMap.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: cache-without-directory
  annotations:
    gauntlet.test/breaks: settings
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target: {kind: ConfigMap, name: nexus-runtime-config}
    patch: |
      - op: remove
        path: /data/CACHE_DIR
