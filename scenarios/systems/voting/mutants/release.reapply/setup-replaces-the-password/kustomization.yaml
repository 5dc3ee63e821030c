# A Job that is deleted when it ends runs again with every apply. From its second run on it gives the database a password that no Secret has.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: setup-replaces-the-password
  annotations:
    gauntlet.test/breaks: kubernetes.reapplies
    gauntlet.test/check: release.reapply/access-kept
resources:
  - ../../../deploy/production
  - job.yaml
