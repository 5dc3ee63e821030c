# The context engine may use two CPUs. Everything starts and backups run, but the quota has no room for its next release.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: no-room-for-a-surge-pod
  annotations:
    gauntlet.test/breaks: updates
    gauntlet.test/check: deployment.manifests/manifests-consistent
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: Deployment, name: cordum-context-engine}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/resources/limits/cpu
        value: "2"
