# The dashboard has its API key from the manifest and not from the Secret.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: key-of-the-dashboard-in-plain-text
  annotations:
    gauntlet.test/breaks: secrets
    gauntlet.test/check: deployment.conformance/secret-values
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Deployment
      name: cordum-dashboard
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/env/1
        value: {name: API_KEY, value: only-for-tests}
