# An additional worker is a pod without a controller.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: nobody-replaces-the-pod
  annotations:
    gauntlet.test/breaks: kubernetes.replaces-pods
    gauntlet.test/check: pod.kill/steady-state
resources:
  - ../../../deploy/k8s/production
  - worker.yaml
