# The release asks another database of the same server: workflows that were accepted before it are unknown to it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: another-database
  annotations:
    gauntlet.test/breaks: workflows
    gauntlet.test/check: release.upgrade/no-job-lost
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: prod-gorax-(api|worker)}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/env/0
        value: {name: DATABASE_URL, value: "postgresql://gorax:only-for-tests@postgres:5432/postgres?sslmode=disable"}
