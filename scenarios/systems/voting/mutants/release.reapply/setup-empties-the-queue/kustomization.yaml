# A Job that is deleted when it ends runs again with every apply, and empties Redis each time.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: setup-empties-the-queue
  annotations:
    gauntlet.test/breaks: queue
    gauntlet.test/check: release.reapply/data-kept
resources:
  - ../../../deploy/production
  - job.yaml
