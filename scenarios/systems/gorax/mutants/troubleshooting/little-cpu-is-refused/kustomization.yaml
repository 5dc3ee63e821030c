# No container may request less than 20m of CPU: a worker that requests too little is never created, so `kubectl top` shows nothing.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: little-cpu-is-refused
  annotations:
    gauntlet.test/breaks: troubleshooting.cpu
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/production
  - limits.yaml
