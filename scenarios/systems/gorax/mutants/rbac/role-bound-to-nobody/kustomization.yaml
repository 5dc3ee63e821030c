# The binding was copied from staging with the staging account's name, so no account has the Role.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: role-bound-to-nobody
  annotations:
    gauntlet.test/breaks: rbac
    gauntlet.test/check: rbac/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: RoleBinding, name: gorax-rolebinding}
    patch: |
      - op: replace
        path: /subjects/0/name
        value: staging-gorax
