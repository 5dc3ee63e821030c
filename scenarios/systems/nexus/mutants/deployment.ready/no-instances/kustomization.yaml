# 0 was meant as "no limit". The runtime refuses to start with it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: no-instances
  annotations:
    gauntlet.test/check: deployment.ready/workload-starts
resources:
  - ../../../deploy/base
patches:
  - target: {kind: ConfigMap, name: nexus-runtime-config}
    patch: |
      - {op: replace, path: /data/MAX_INSTANCES, value: "0"}
