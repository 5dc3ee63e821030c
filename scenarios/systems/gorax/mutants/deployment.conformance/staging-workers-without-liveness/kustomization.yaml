# Staging workers have no liveness probe: one that hangs is never restarted.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: staging-workers-without-liveness
  annotations:
    gauntlet.test/breaks: liveness
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: staging
resources:
  - ../../../deploy/staging
patches:
  - target: {kind: Deployment, name: staging-gorax-worker}
    patch: |
      - op: remove
        path: /spec/template/spec/containers/0/livenessProbe
