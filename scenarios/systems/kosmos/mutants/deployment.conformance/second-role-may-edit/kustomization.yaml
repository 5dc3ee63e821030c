# The role of the agents reads only. A second binding gives them one that changes things.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: second-role-may-edit
  annotations:
    gauntlet.test/breaks: account.rights
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
  - binding.yaml
