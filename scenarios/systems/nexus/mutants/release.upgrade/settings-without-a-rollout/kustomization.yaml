# The release changes a ConfigMap that the pods read as variables, and nothing replaces them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: settings-without-a-rollout
  annotations:
    gauntlet.test/breaks: kubernetes.upgrades
    gauntlet.test/check: release.upgrade/settings-in-effect
resources:
  - ../../../deploy/base
patches:
  - target: {kind: ConfigMap, name: nexus-runtime-config}
    patch: |
      - op: replace
        path: /data/LOG_LEVEL
        value: debug
