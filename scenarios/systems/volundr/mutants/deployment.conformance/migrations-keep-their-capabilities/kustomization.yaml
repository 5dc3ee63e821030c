# The init container has a security context of its own, which drops one capability and keeps the others.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: migrations-keep-their-capabilities
  annotations:
    gauntlet.test/breaks: security.pods
    gauntlet.test/check: deployment.conformance/security
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: volundr}
    patch: |
      - op: replace
        path: /spec/template/spec/initContainers/0/securityContext/capabilities/drop
        value: [NET_RAW]
