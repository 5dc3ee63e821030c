# The dashboard reads its key from a Secret that neither the manifests nor the prerequisites have.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: secret-that-nobody-makes
  annotations:
    gauntlet.test/breaks: inventory
    gauntlet.test/check: deployment.ready/workload-starts
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Deployment
      name: cordum-dashboard
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/env/1/valueFrom/secretKeyRef/name
        value: cordum-dashboard-key
