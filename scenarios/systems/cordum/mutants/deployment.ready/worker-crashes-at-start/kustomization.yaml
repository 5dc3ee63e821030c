# An additional worker without a readiness probe exits at once: for a moment after each start it counts as ready.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: worker-crashes-at-start
  annotations:
    gauntlet.test/breaks: kubernetes.starts
    gauntlet.test/check: deployment.ready/workload-starts
resources:
  - ../../../deploy/k8s/production
  - worker.yaml
