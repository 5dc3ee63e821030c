# The quota allows as much requested memory as it allows for limits.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: quota-of-requests-doubled
  annotations:
    gauntlet.test/breaks: quota
    gauntlet.test/check: deployment.conformance/fields
    gauntlet.test/overlay: base
    gauntlet.test/load-restrictor: LoadRestrictionsNone
resources:
  - ../../../deploy/k8s/base.yaml
patches:
  - target: {kind: ResourceQuota, name: cordum-quota}
    patch: |
      - op: replace
        path: /spec/hard/requests.memory
        value: 16Gi
