# Hermes requests 20m of CPU. The LimitRange of its namespace admits no container below 50m, so it never has a
# pod.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: asks-for-less-than-the-least
  annotations:
    gauntlet.test/check: deployment.ready/workload-starts
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: hermes
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/resources
        value: {requests: {cpu: 20m}}
