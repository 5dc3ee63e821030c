# One session has neither requests nor limits: it takes what the others on its node need.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: one-session-takes-all
  annotations:
    gauntlet.test/breaks: resources
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: session-b}
    patch: |
      - op: remove
        path: /spec/template/spec/containers/0/resources
