# All pods of the API stop before new ones start, which take their time to become ready.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: old-pods-go-first
  annotations:
    gauntlet.test/check: release.restart/always-a-pod
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: prod-gorax-api
    patch: |
      - op: add
        path: /spec/strategy
        value: {type: Recreate}
      - op: replace
        path: /spec/template/spec/containers/0/readinessProbe/initialDelaySeconds
        value: 12
