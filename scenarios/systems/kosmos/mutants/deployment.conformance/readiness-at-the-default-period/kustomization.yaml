# Zeus' readiness probe has no period, so it runs every 10 s instead of every 5 s: a failing pod gets requests for twice as long.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: readiness-at-the-default-period
  annotations:
    gauntlet.test/breaks: zeus
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: zeus-orchestrator}
    patch: |
      - op: remove
        path: /spec/template/spec/containers/0/readinessProbe/periodSeconds
