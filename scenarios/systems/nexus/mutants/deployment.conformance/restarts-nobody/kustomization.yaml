# The liveness probe was taken out.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: restarts-nobody
  annotations:
    gauntlet.test/breaks: liveness
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target:
      kind: Deployment
      name: nexus-runtime
    patch: |
      - op: remove
        path: /spec/template/spec/containers/0/livenessProbe
