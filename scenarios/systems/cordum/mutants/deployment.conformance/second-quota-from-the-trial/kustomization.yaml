# The quota is right. Another one, left from a trial, allows 30 pods of the 50.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: second-quota-from-the-trial
  annotations:
    gauntlet.test/breaks: quota
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/k8s/production
  - quota.yaml
