# One more annotation has Prometheus speak TLS to a port that does not.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: scraped-over-tls
  annotations:
    gauntlet.test/breaks: metrics
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - op: add
        path: /spec/template/metadata/annotations/prometheus.io~1scheme
        value: https
