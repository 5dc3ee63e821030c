# A second policy was for a test and has stayed. It lets everybody in, whatever the first one says.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: everybody-is-let-in
  annotations:
    gauntlet.test/breaks: troubleshooting.network
    gauntlet.test/check: troubleshooting.symptoms/symptom-shows
resources:
  - ../../../deploy/base
  - policy.yaml
