# The migration names the Secret without the overlay's prefix, as the guide does (finding 1): its container is never created.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: migration-names-the-secret-as-printed
  annotations:
    gauntlet.test/check: deployment.ready/job-ends
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Job, name: gorax-migration}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/env/0/valueFrom/secretKeyRef/name
        value: gorax-secrets
