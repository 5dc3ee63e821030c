# One session has limits, but none for its memory.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: session-limits-only-its-disk
  annotations:
    gauntlet.test/breaks: resources
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: session-a}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/resources/limits
        value: {ephemeral-storage: 1Gi}
