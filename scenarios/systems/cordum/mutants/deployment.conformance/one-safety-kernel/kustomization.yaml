# Gateway and scheduler run twice. The safety kernel, which both of them call, was forgotten.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: one-safety-kernel
  annotations:
    gauntlet.test/breaks: replicas
    gauntlet.test/check: deployment.conformance/replicas
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Deployment
      name: cordum-safety-kernel
    patch: |
      - op: replace
        path: /spec/replicas
        value: 1
