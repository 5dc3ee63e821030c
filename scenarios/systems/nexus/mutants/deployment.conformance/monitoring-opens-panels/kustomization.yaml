# Monitoring reaches the port for WebSockets, too.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: monitoring-opens-panels
  annotations:
    gauntlet.test/breaks: network
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target: {kind: NetworkPolicy, name: nexus-runtime}
    patch: |
      - op: add
        path: /spec/ingress/1/ports/-
        value: {protocol: TCP, port: 3001}
