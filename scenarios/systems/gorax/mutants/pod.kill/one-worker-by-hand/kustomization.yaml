# An additional worker was started by hand: a pod without a controller.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: one-worker-by-hand
  annotations:
    gauntlet.test/check: pod.kill/steady-state
resources:
  - ../../../deploy/production
  - worker.yaml
