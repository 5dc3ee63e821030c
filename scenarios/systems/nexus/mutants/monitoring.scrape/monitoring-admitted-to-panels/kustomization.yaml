# The policy admits Prometheus to the port for WebSockets, in place of the one that the annotations name.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: monitoring-admitted-to-panels
  annotations:
    gauntlet.test/breaks: metrics
    gauntlet.test/check: monitoring.scrape/target-scraped
resources:
  - ../../../deploy/base
patches:
  - target: {kind: NetworkPolicy, name: nexus-runtime}
    patch: |
      - op: replace
        path: /spec/ingress/1/ports/0/port
        value: 3001
