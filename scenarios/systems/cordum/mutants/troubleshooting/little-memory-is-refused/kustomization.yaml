# No container may have less than 16Mi: a limit that is too low keeps pods from being created, and none is ever OOM-killed.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: little-memory-is-refused
  annotations:
    gauntlet.test/breaks: troubleshooting.memory
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: LimitRange, name: cordum-limits}
    patch: |
      - op: add
        path: /spec/limits/0/min
        value: {memory: 16Mi}
