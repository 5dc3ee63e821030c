# Hermes acknowledges a task on receipt: work in progress on a lost pod is never retried.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: hermes-confirms-first
  annotations:
    gauntlet.test/check: worker.loss/no-job-lost
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: hermes}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: JOB_CONFIRM_FIRST, value: "yes"}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: JOB_DURATION_MS, value: "500"}
