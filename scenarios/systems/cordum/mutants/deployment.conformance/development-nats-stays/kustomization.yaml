# Nobody deletes the single NATS of development: it runs beside the cluster that takes its place.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: development-nats-stays
  annotations:
    gauntlet.test/breaks: inventory
    gauntlet.test/check: deployment.conformance/workload
resources:
  - ../../../deploy/k8s/production
  - nats.yaml
