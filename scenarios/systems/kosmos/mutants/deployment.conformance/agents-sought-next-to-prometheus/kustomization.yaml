# The ServiceMonitor does not say in which namespace the agents are, and so looks in its own.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: agents-sought-next-to-prometheus
  annotations:
    gauntlet.test/breaks: monitoring
    gauntlet.test/check: deployment.conformance/scraped
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: ServiceMonitor
      name: kosmos-agents
    patch: |
      - op: remove
        path: /spec/namespaceSelector
