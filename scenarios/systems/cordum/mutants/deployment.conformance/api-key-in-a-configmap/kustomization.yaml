# The API key is also in a ConfigMap.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: api-key-in-a-configmap
  annotations:
    gauntlet.test/breaks: secrets
    gauntlet.test/check: deployment.conformance/secret-values
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: ConfigMap
      name: cordum-pools
    patch: |
      - op: add
        path: /data/API_KEY
        value: only-for-tests
