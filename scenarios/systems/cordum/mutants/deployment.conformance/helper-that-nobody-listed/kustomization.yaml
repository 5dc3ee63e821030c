# An extra Deployment runs as root.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: helper-that-nobody-listed
  annotations:
    gauntlet.test/breaks: security.token
    gauntlet.test/check: deployment.conformance/security
resources:
  - ../../../deploy/k8s/production
  - helper.yaml
