# A runtime of an earlier release was left behind under a shorter name: with a wrong selector the Ingress reaches it, and old code
# answers.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: runtime-of-another-release
  annotations:
    gauntlet.test/breaks: troubleshooting.ingress
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/base
  - runtime.yaml
