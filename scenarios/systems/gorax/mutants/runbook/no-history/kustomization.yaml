# The API keeps no revisions, so `kubectl rollout undo` has nothing to go back to.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: no-history
  annotations:
    gauntlet.test/check: runbook/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: prod-gorax-api}
    patch: |
      - op: add
        path: /spec/revisionHistoryLimit
        value: 0
