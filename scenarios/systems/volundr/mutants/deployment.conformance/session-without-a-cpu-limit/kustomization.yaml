# One session has a limit for its memory, but none for its CPU.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: session-without-a-cpu-limit
  annotations:
    gauntlet.test/breaks: resources
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: session-a}
    patch: |
      - op: remove
        path: /spec/template/spec/containers/0/resources/limits/cpu
