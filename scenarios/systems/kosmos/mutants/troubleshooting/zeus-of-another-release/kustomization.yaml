# A Zeus of an earlier release was left behind under a shorter name: a Service with the wrong selector has endpoints, and old code
# answers.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: zeus-of-another-release
  annotations:
    gauntlet.test/breaks: troubleshooting.service
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/production
  - zeus.yaml
