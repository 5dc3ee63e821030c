# The API is renamed and the old workload is not removed: its pods have the same labels.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: api-under-another-name
  annotations:
    gauntlet.test/breaks: kubernetes.upgrades
    gauntlet.test/check: release.upgrade/served-by-release
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: prod-gorax-api}
    options: {allowNameChange: true}
    patch: |
      - op: replace
        path: /metadata/name
        value: prod-gorax-rest
