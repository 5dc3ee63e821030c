# A workflow stays assigned to a lost worker for the maximum workflow duration.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: workflows-stay-with-the-dead-for-an-hour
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
        value: {name: JOB_VISIBILITY_MS, value: "3600000"}
