# Workers take all workflows that wait, and the time-out is for one of them. After a loss many wait, and the last of a batch are taken again
# before their turn comes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: time-out-of-one-for-a-batch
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
        value: {name: JOB_BATCH, value: "1000"}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: JOB_VISIBILITY_MS, value: "1000"}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: JOB_DURATION_MS, value: "280"}
