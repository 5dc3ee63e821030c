# The gateway does not disable privilege escalation, which is allowed by default.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: privileges-left-to-the-default
  annotations:
    gauntlet.test/breaks: security.hardened
    gauntlet.test/check: security.pods/confinement
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Deployment
      name: cordum-api-gateway
    patch: |
      - op: remove
        path: /spec/template/spec/containers/0/securityContext/allowPrivilegeEscalation
