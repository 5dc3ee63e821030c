# Workers acknowledge a workflow on receipt and have no grace period: work in progress at a restart is never retried.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: confirmed-before-the-work
  annotations:
    gauntlet.test/breaks: workflows
    gauntlet.test/check: release.restart/no-job-lost
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: prod-gorax-worker}
    patch: |
      - op: add
        path: /spec/template/spec/terminationGracePeriodSeconds
        value: 0
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: JOB_CONFIRM_FIRST, value: "true"}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: JOB_DURATION_MS, value: "8000"}
