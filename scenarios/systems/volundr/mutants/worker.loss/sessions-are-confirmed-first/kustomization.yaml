# The API marks a session as made when it begins to make it: what a replica was doing when it is lost, no other one does.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: sessions-are-confirmed-first
  annotations:
    gauntlet.test/check: worker.loss/jobs-end-once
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
