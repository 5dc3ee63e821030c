# The JWT secret is optional: where the Secret lacks it pods start all the same, and every authentication fails.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: jwt-secret-may-be-absent
  annotations:
    gauntlet.test/breaks: authentication
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/0/valueFrom/secretKeyRef/optional
        value: true
