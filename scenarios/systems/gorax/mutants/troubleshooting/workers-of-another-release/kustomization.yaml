# Workers of an earlier release were left behind under another name: workflows still run after all known workers are gone.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: workers-of-another-release
  annotations:
    gauntlet.test/breaks: troubleshooting.workers
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/production
  - workers.yaml
