# Zeus has the password of PostgreSQL from the manifest and not from the Secret.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: password-in-plain-text
  annotations:
    gauntlet.test/breaks: credentials
    gauntlet.test/check: deployment.conformance/secret-values
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: zeus-orchestrator
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/env/1
        value: {name: POSTGRES_PASSWORD, value: only-for-tests}
