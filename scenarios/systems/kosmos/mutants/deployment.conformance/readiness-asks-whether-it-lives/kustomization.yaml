# Zeus is ready as soon as it is live: both probes use the same path.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: readiness-asks-whether-it-lives
  annotations:
    gauntlet.test/breaks: zeus
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: zeus-orchestrator
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/readinessProbe/httpGet/path
        value: /health
