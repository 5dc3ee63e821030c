# The liveness probe became a startup probe: after its first answer, a pod that hangs is not restarted.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: alive-at-the-start
  annotations:
    gauntlet.test/breaks: liveness
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - op: move
        from: /spec/template/spec/containers/0/livenessProbe
        path: /spec/template/spec/containers/0/startupProbe
