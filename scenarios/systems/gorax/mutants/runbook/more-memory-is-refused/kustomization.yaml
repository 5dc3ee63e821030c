# No container may have more than 1Gi: the printed `kubectl set resources` succeeds, but no pod with 2Gi is ever created.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: more-memory-is-refused
  annotations:
    gauntlet.test/breaks: troubleshooting.memory
    gauntlet.test/check: runbook/step-passes
resources:
  - ../../../deploy/production
  - limits.yaml
