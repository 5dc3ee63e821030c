# The namespace enforces the restricted standard, but records violations of a weaker one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: violations-are-not-recorded
  annotations:
    gauntlet.test/breaks: pod-security
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Namespace
      name: gorax-prod
    patch: |
      - op: replace
        path: /metadata/labels/pod-security.kubernetes.io~1audit
        value: baseline
