# Executions take two seconds, and so does the grace period: those that still reach a terminating pod are lost with it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: executions-are-interrupted
  annotations:
    gauntlet.test/breaks: availability
    gauntlet.test/check: release.restart/few-requests-fail
resources:
  - ../../../deploy/base
patches:
  - target: {kind: ConfigMap, name: nexus-runtime-config}
    patch: |
      - {op: replace, path: /data/MAX_INSTANCES, value: "100"}
      - {op: add, path: /data/EXECUTION_MS, value: "2000"}
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - {op: add, path: /spec/template/spec/terminationGracePeriodSeconds, value: 2}
