# A worker that starts begins with everything that is under way, as if it were the only one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: start-takes-from-the-living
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
        value: {name: JOB_RESET_AT_START, value: "true"}
