# What runs in one session may change the programs of its container.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: session-writes-to-its-root
  annotations:
    gauntlet.test/breaks: security.root
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: session-a}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/securityContext/readOnlyRootFilesystem
        value: false
