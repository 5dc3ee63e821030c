# A pod that no controller owns fails when the Kubernetes API is away, and nothing starts it again. In the snapshot it is ready.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pod-without-a-controller
  annotations:
    gauntlet.test/overlay: cluster
    gauntlet.test/breaks: cluster.backup
    gauntlet.test/check: control-plane.restore/steady-state
resources:
  - ../../../cluster
  - watcher.yaml
