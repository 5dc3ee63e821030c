# The PVC for a user's home lets one pod in, so the user's second session never starts.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: home-for-one-pod
  annotations:
    gauntlet.test/check: deployment.ready/workload-starts
resources:
  - ../../../deploy/production
patches:
  - target: {kind: PersistentVolumeClaim, name: home-ada}
    patch: |
      - op: replace
        path: /spec/accessModes
        value: [ReadWriteOncePod]
