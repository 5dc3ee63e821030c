# Pods may delete objects that they should only read.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: account-may-delete-secrets
  annotations:
    gauntlet.test/breaks: rbac
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Role
      name: gorax-role
    patch: |
      - op: add
        path: /rules/0/verbs/-
        value: delete
