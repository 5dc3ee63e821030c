# The storage class that should be missing exists: a PVC for it is bound, and its pod runs.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pvc-of-any-class
  annotations:
    gauntlet.test/breaks: troubleshooting.pvc
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/production
  - class.yaml
