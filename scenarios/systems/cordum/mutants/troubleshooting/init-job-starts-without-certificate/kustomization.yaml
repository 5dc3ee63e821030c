# The Secret of the init job is optional: without it the job is stuck, but runs and is not Pending.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: init-job-starts-without-certificate
  annotations:
    gauntlet.test/breaks: troubleshooting.init-secret
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Job, name: cordum-redis-cluster-init}
    patch: |
      - op: add
        path: /spec/template/spec/volumes/1/secret/optional
        value: true
