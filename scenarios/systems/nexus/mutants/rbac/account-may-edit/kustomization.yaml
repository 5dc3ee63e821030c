# The ServiceAccount may change what is in its namespace and read its Secrets.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: account-may-edit
  annotations:
    gauntlet.test/breaks: security
    gauntlet.test/check: rbac/step-passes
resources:
  - ../../../deploy/base
  - rights.yaml
