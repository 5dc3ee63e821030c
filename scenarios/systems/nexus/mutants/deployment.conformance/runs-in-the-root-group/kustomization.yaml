# Without runAsGroup, the primary group of the process is root.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: runs-in-the-root-group
  annotations:
    gauntlet.test/breaks: security
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target:
      kind: Deployment
      name: nexus-runtime
    patch: |
      - op: remove
        path: /spec/template/spec/securityContext/runAsGroup
