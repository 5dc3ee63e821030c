# One PgBouncer leads to the primary, and nothing does while it restarts.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: one-way-to-the-primary
  annotations:
    gauntlet.test/breaks: servers
    gauntlet.test/check: deployment.conformance/workload
resources:
  - ../../../deploy
patches:
  - target:
      kind: Deployment
      name: pgbouncer
    patch: |
      - op: replace
        path: /spec/replicas
        value: 1
