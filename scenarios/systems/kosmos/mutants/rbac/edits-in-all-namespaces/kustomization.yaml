# A binding added to the agents' account for a repair was never removed. The document's Role and RoleBinding are unchanged.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: edits-in-all-namespaces
  annotations:
    gauntlet.test/breaks: account.rights
    gauntlet.test/check: rbac/step-passes
resources:
  - ../../../deploy/production
  - binding.yaml
