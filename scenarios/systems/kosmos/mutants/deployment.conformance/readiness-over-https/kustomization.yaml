# Athena's readiness probe uses HTTPS on an HTTP port.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: readiness-over-https
  annotations:
    gauntlet.test/breaks: health
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: athena-knowledge
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/readinessProbe/httpGet/scheme
        value: HTTPS
