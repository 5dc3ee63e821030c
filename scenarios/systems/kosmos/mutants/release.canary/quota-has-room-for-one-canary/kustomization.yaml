# The quota admits the one pod of the first two steps, but not the second that 50 percent need.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: quota-has-room-for-one-canary
  annotations:
    gauntlet.test/breaks: canary
    gauntlet.test/check: release.canary/canary-completes
    gauntlet.test/overlay: canary-standin
resources:
  - ../../../deploy/canary-standin
patches:
  - target: {kind: ResourceQuota, name: kosmos-core-quota}
    patch: |
      - op: add
        path: /spec/hard/count~1pods
        value: "7"
