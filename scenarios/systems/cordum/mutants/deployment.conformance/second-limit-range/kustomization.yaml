# A second LimitRange caps memory. Its maximum is also a default, which containers may get in place of the promised one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: second-limit-range
  annotations:
    gauntlet.test/breaks: limits
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/k8s/production
  - limits.yaml
