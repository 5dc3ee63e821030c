# The migration names the Secret of another overlay. The guide's name without a prefix (finding 1) cannot be used here, since
# kustomize would add the prefix to it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: migration-names-the-secret-of-development
  annotations:
    gauntlet.test/breaks: migrations
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Job, name: gorax-migration}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/env/0/valueFrom/secretKeyRef/name
        value: dev-gorax-secrets
