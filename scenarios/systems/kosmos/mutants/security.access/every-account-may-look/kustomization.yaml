# A binding names no account: all of the cluster are in this group, the agents' among them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: every-account-may-look
  annotations:
    gauntlet.test/breaks: account.rights
    gauntlet.test/check: security.access/permissions
resources:
  - ../../../deploy/production
  - binding.yaml
