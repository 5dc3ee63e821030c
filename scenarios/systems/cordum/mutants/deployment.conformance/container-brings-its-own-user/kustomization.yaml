# The pod of the dashboard has the right user, and its container overrides it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: container-brings-its-own-user
  annotations:
    gauntlet.test/breaks: security.hardened
    gauntlet.test/check: deployment.conformance/security
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Deployment
      name: cordum-dashboard
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/securityContext/runAsUser
        value: 1000
