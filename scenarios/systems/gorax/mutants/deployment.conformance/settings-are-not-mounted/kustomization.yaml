# The ConfigMap is right, but the workers do not mount it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: settings-are-not-mounted
  annotations:
    gauntlet.test/breaks: settings
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: prod-gorax-worker
    patch: |
      - op: remove
        path: /spec/template/spec/containers/0/volumeMounts
