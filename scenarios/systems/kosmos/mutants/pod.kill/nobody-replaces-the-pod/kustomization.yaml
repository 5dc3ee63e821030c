# An agent that was tried out by hand and then kept: a pod without a controller.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/check: pod.kill/steady-state
resources:
  - ../../../deploy/production
  - agent.yaml
