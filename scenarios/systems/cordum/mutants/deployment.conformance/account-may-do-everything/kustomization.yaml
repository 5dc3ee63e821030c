# The account of all pods is an administrator of the cluster.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: account-may-do-everything
  annotations:
    gauntlet.test/breaks: security.token
    gauntlet.test/check: deployment.conformance/security
resources:
  - ../../../deploy/k8s/production
  - binding.yaml
