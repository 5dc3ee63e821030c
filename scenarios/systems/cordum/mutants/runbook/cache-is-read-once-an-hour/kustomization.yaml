# The gateway looks at the cached configuration once an hour: deleting it succeeds, and nothing is reloaded.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: cache-is-read-once-an-hour
  annotations:
    gauntlet.test/breaks: settings.reload
    gauntlet.test/check: runbook/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Deployment, name: cordum-api-gateway}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: CONFIG_REFRESH_MS, value: "3600000"}
