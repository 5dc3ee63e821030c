# A new replica is available only after ten minutes of readiness, and no old one is removed before that: pods start normally,
# but the rollout times out.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: replicas-count-after-ten-minutes
  annotations:
    gauntlet.test/check: release.restart/steady-state
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: volundr}
    patch: |
      - op: add
        path: /spec/minReadySeconds
        value: 600
      # The API wants it to be longer than that.
      - op: add
        path: /spec/progressDeadlineSeconds
        value: 1200
