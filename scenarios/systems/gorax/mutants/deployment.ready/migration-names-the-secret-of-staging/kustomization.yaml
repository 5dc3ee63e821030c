# The migration names the Secret with the prefix of another overlay: its container is never created.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: migration-names-the-secret-of-staging
  annotations:
    gauntlet.test/check: deployment.ready/job-ends
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Job, name: gorax-migration}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/env/0/valueFrom/secretKeyRef/name
        value: staging-gorax-secrets
