# The scheduler mounts its timeouts from a key that their ConfigMap does not have.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: timeouts-under-another-name
  annotations:
    gauntlet.test/breaks: kubernetes.starts
    gauntlet.test/check: deployment.manifests/manifests-consistent
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: ConfigMap
      name: cordum-timeouts
    patch: |
      - op: move
        from: /data/timeouts.yaml
        path: /data/timeouts.yml
