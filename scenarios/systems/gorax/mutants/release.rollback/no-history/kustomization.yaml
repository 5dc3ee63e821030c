# The API keeps no revisions. Once a bad release has taken over, there is nothing to go back to.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: no-history
  annotations:
    gauntlet.test/breaks: updates
    gauntlet.test/check: release.rollback/rollback-possible
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: prod-gorax-api}
    patch: |
      - op: add
        path: /spec/revisionHistoryLimit
        value: 0
