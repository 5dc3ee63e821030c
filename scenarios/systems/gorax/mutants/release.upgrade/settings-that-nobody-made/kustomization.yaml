# The API takes its settings from a ConfigMap that the release does not bring. The old pods go on serving.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: settings-that-nobody-made
  annotations:
    gauntlet.test/breaks: kubernetes.upgrades
    gauntlet.test/check: release.upgrade/workload-starts
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: prod-gorax-api}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/envFrom
        value: [{configMapRef: {name: gorax-features}}]
