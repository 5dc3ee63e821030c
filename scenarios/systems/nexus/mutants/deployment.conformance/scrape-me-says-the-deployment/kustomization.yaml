# The annotations are on the Deployment, and Prometheus looks at pods.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: scrape-me-says-the-deployment
  annotations:
    gauntlet.test/breaks: metrics
    gauntlet.test/check: deployment.conformance/scraped
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - op: move
        from: /spec/template/metadata/annotations
        path: /metadata/annotations
