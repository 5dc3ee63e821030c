# The pods get a JWT secret, but not the one with which tokens are signed: every request is refused.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: secret-of-another-release
  annotations:
    gauntlet.test/breaks: authentication
    gauntlet.test/check: authentication/step-passes
resources:
  - ../../../deploy/base
secretGenerator:
  - name: nexus-runtime-secrets-v1
    namespace: nexus-runtime
    literals: [JWT_SECRET=left-over-from-an-earlier-release]
patches:
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/env/0/valueFrom/secretKeyRef/name, value: nexus-runtime-secrets-v1}
