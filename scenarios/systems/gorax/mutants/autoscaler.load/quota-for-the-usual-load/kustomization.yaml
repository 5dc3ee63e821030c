# The quota is sized for normal load.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: quota-for-the-usual-load
  annotations:
    gauntlet.test/breaks: scaling.production
    gauntlet.test/check: autoscaler.load/maximum-starts
resources:
  - ../../../deploy/production
  - quota.yaml
