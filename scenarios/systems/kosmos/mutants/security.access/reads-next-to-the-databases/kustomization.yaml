# A second RoleBinding stands in the namespace of the databases, where nobody looks for rights of agents.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: reads-next-to-the-databases
  annotations:
    gauntlet.test/breaks: account.rights
    gauntlet.test/check: security.access/permissions
resources:
  - ../../../deploy/production
  - binding.yaml
