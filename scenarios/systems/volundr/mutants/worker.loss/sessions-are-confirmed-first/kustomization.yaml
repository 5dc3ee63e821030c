# The API marks a session as created when creation starts: work in progress on a lost replica is never retried.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: sessions-are-confirmed-first
  annotations:
    gauntlet.test/check: worker.loss/no-job-lost
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: volundr}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: JOB_CONFIRM_FIRST, value: "yes"}
      - op: add
        path: /spec/template/spec/containers/0/env/-
        value: {name: JOB_DURATION_MS, value: "500"}
