# The container imports the ConfigMap with a prefix, so the API uses its defaults.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: settings-have-a-prefix
  annotations:
    gauntlet.test/breaks: credentials
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: volundr
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/envFrom/0/prefix
        value: VOLUNDR_
