# No container may ask for more than four CPUs: a worker that asks for too much is refused, and no pod is ever pending.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: limits-refuse-what-no-node-has
  annotations:
    gauntlet.test/breaks: troubleshooting.pending
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/production
  - limits.yaml
