# The single development NATS is not deleted: it runs beside the cluster that replaces it.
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
