# Workers acknowledge a workflow on receipt: work in progress on a lost worker is never retried.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: confirmed-before-the-work
  annotations:
    gauntlet.test/breaks: workflows
    gauntlet.test/check: worker.loss/no-job-lost
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: prod-gorax-worker
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: JOB_CONFIRM_FIRST, value: "true"}
