# The quota of the databases says memory, which is what pods request and not what they may use.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: quota-of-requests-for-databases
  annotations:
    gauntlet.test/breaks: quota.others
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: ResourceQuota
      name: kosmos-db-quota
    patch: |
      - op: remove
        path: /spec/hard/limits.memory
      - op: add
        path: /spec/hard/memory
        value: 12Gi
