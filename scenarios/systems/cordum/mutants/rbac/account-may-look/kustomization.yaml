# The ServiceAccount of all services has read access to its namespace.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: account-may-look
  annotations:
    gauntlet.test/breaks: security.token
    gauntlet.test/check: rbac/step-passes
resources:
  - ../../../deploy/k8s/production
  - binding.yaml
