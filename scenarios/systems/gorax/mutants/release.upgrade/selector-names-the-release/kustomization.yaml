# The selector of the workers names their release. It cannot be changed.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: selector-names-the-release
  annotations:
    gauntlet.test/breaks: kubernetes.upgrades
    gauntlet.test/check: release.upgrade/manifests-accepted
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: prod-gorax-worker}
    patch: |
      - op: add
        path: /spec/selector/matchLabels/release
        value: "2"
      - op: add
        path: /spec/template/metadata/labels/release
        value: "2"
