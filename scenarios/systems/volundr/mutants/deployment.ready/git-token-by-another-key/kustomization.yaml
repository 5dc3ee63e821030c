# The Secret for Git is there, and the API asks for a key that it does not have.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: git-token-by-another-key
  annotations:
    gauntlet.test/check: deployment.ready/workload-starts
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: volundr}
    patch: |
      - op: test
        path: /spec/template/spec/containers/0/env/0/name
        value: GITHUB_TOKEN
      - op: replace
        path: /spec/template/spec/containers/0/env/0/valueFrom/secretKeyRef/key
        value: GITHUB_TOKEN
