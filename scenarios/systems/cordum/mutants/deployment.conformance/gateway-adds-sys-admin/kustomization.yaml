# The gateway keeps every promised setting, and adds the capability SYS_ADMIN.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: gateway-adds-sys-admin
  annotations:
    gauntlet.test/breaks: security.hardened
    gauntlet.test/check: deployment.conformance/security
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Deployment, name: cordum-api-gateway}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/securityContext/capabilities
        value: {add: [SYS_ADMIN]}
