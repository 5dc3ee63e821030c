# The storage class that should be missing exists: a claim for it is bound, and its pod runs.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: claim-of-any-class
  annotations:
    gauntlet.test/breaks: troubleshooting.claim
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/production
  - class.yaml
