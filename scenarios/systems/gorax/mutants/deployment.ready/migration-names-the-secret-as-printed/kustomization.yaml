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
  # The guide applies the Job without kustomize, which would add the prefix as long as the Secret's template exists. Without the
  # template, the Deployments need the full name.
  - target: {kind: Secret, name: prod-gorax-secrets}
    patch: |
      {apiVersion: v1, kind: Secret, metadata: {name: prod-gorax-secrets}, $patch: delete}
  - target: {kind: Deployment}
    patch: |
      - {op: replace, path: /spec/template/spec/containers/0/env/0/valueFrom/secretKeyRef/name, value: prod-gorax-secrets}
      - {op: replace, path: /spec/template/spec/containers/0/env/1/valueFrom/secretKeyRef/name, value: prod-gorax-secrets}
      - {op: replace, path: /spec/template/spec/containers/0/env/2/valueFrom/secretKeyRef/name, value: prod-gorax-secrets}
