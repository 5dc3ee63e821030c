# The container is not called as the printed `kubectl set image` calls it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: renamed-container
  annotations:
    gauntlet.test/check: runbook/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: prod-gorax-api}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/name
        value: gorax-api
