# Two threads of a worker execute each workflow at the same time, and one of them reports its end.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: run-twice-and-ended-once
  annotations:
    gauntlet.test/breaks: workflows
    gauntlet.test/check: worker.loss/no-job-duplicated
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: prod-gorax-worker
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: JOB_RUN_TWICE, value: "true"}
