# All capabilities are dropped, and one is added again.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: capability-comes-back
  annotations:
    gauntlet.test/breaks: security
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/securityContext/capabilities/add
        value: [NET_ADMIN]
