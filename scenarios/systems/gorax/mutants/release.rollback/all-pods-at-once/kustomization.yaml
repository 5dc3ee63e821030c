# An update stops all pods of the API before new ones are ready.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: all-pods-at-once
  annotations:
    gauntlet.test/check: release.rollback/always-a-pod
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: prod-gorax-api
    patch: |
      - op: add
        path: /spec/strategy
        value: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 100%}}
