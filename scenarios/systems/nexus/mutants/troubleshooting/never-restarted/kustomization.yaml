# The liveness probe is far too lenient: an unresponsive runtime is not restarted.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: never-restarted
  annotations:
    gauntlet.test/breaks: troubleshooting.probes
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/livenessProbe/failureThreshold
        value: 1000
