# The quota of the agents is written in decimal gigabytes: 7 percent less than what is promised.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: quota-in-the-smaller-unit
  annotations:
    gauntlet.test/breaks: quota.core
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: ResourceQuota
      name: kosmos-core-quota
    patch: |
      - op: replace
        path: /spec/hard/limits.memory
        value: 16G
