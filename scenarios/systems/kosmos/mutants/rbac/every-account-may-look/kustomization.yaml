# A binding names a group instead of an account: it contains all of the cluster's accounts, including the agents'.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: every-account-may-look
  annotations:
    gauntlet.test/breaks: account.rights
    gauntlet.test/check: rbac/step-passes
resources:
  - ../../../deploy/production
  - binding.yaml
