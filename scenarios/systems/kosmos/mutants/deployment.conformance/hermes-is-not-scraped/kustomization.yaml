# The Service of Hermes lacks the label by which the ServiceMonitor finds agents.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: hermes-is-not-scraped
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Service, name: hermes}
    patch: |
      - op: remove
        path: /metadata/labels/app.kubernetes.io~1part-of
