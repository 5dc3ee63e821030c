# Pods must not run as root, and the user's number is that of root.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: user-is-root
  annotations:
    gauntlet.test/breaks: security
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - op: replace
        path: /spec/template/spec/securityContext/runAsUser
        value: 0
