# An update stops both pods before it starts new ones. These are there again within a second or two, as a stub is; the real program
# takes longer.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: all-pods-go-at-once
  annotations:
    gauntlet.test/check: release.restart/always-a-pod
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - op: add
        path: /spec/strategy
        value: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 100%, maxSurge: 0}}
