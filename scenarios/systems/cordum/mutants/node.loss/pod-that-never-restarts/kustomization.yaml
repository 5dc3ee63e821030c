# An additional worker is a pod without a controller, whose containers are not started again.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pod-that-never-restarts
  annotations:
    gauntlet.test/breaks: kubernetes.replaces-pods
    gauntlet.test/check: node.loss/steady-state
resources:
  - ../../../deploy/k8s/production
  - worker.yaml
