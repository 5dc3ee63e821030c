# The reference to the JWT secret is optional: with a wrong key the container is created all the same.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: wrong-key-goes-unnoticed
  annotations:
    gauntlet.test/breaks: troubleshooting.authentication
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/env/0/valueFrom/secretKeyRef/optional
        value: true
