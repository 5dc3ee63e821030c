# Loki runs in the namespace of the agents, whose logs it collects.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: loki-lives-with-the-agents
  annotations:
    gauntlet.test/breaks: topology
    gauntlet.test/check: deployment.conformance/workload
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: loki
    patch: |
      - op: replace
        path: /metadata/namespace
        value: kosmos-core
