# A rollout stops two of the three workers before it knows whether their successors start. No Service shows the gap.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: two-workers-go-at-once
  annotations:
    gauntlet.test/breaks: availability
    gauntlet.test/check: release.rollback/quorum-during-rollout
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: prod-gorax-worker}
    patch: |
      - op: add
        path: /spec/strategy
        value: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 2}}
