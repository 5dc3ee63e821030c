# The ConfigMap is deployed, and no container gets its values.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: settings-are-not-read
  annotations:
    gauntlet.test/breaks: settings
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - op: remove
        path: /spec/template/spec/containers/0/envFrom
