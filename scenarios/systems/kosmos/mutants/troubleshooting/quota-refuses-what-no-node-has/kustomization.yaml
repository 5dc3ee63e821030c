# A quota allows no GPU: a pod that asks for one is refused, and never pending.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: quota-refuses-what-no-node-has
  annotations:
    gauntlet.test/breaks: troubleshooting.resources
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/production
  - quota.yaml
