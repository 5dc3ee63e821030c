# A second policy was left over from a test. It allows all ingress, regardless of the first.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: everybody-is-let-in
  annotations:
    gauntlet.test/breaks: troubleshooting.network
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/base
  - policy.yaml
