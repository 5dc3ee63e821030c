# `minReadySeconds` has a zero too many. Pods start as always, and an update of the dashboard does not end in time.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: dashboard-counts-after-ten-minutes
  annotations:
    gauntlet.test/breaks: updates
    gauntlet.test/check: release.restart/steady-state
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Deployment, name: cordum-dashboard}
    patch: |
      - op: add
        path: /spec/minReadySeconds
        value: 600
      # The API wants it to be longer than that.
      - op: add
        path: /spec/progressDeadlineSeconds
        value: 1200
