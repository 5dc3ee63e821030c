# The worker was stopped for maintenance and not started again. Votes are taken and never counted.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: worker-scaled-to-zero
  annotations:
    gauntlet.test/breaks: worker
    gauntlet.test/check: deployment.conformance/workload
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: worker}
    patch: |
      - op: replace
        path: /spec/replicas
        value: 0
