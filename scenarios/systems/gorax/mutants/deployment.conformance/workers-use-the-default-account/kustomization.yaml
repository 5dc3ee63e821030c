# The workers run as the namespace's default account, to which the Role is not bound.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: workers-use-the-default-account
  annotations:
    gauntlet.test/breaks: rbac
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: prod-gorax-worker
    patch: |
      - op: remove
        path: /spec/template/spec/serviceAccountName
