# A second RoleBinding is in the databases' namespace, where agent permissions are easily overlooked.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: reads-next-to-the-databases
  annotations:
    gauntlet.test/breaks: account.rights
    gauntlet.test/check: rbac/step-passes
resources:
  - ../../../deploy/production
  - binding.yaml
