# The account of all services may look around in its namespace.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: account-may-look
  annotations:
    gauntlet.test/breaks: security.token
    gauntlet.test/check: security.access/permissions
resources:
  - ../../../deploy/k8s/production
  - binding.yaml
