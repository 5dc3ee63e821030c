# The policy of the API lets in the ingress controller alone.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: policy-without-prometheus
  annotations:
    gauntlet.test/breaks: metrics
    gauntlet.test/check: monitoring.scrape/target-scraped
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: NetworkPolicy
      name: gorax-api-policy
    patch: |
      - op: remove
        path: /spec/ingress/1
