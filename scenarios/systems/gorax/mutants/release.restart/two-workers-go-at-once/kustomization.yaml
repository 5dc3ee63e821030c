# A rollout replaces two of the three workers at a time. The PDB does not apply to rollouts, and no Service shows the gap.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: two-workers-go-at-once
  annotations:
    gauntlet.test/breaks: availability
    gauntlet.test/check: release.restart/quorum-during-rollout
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: prod-gorax-worker}
    patch: |
      - op: add
        path: /spec/strategy
        value: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 2}}
