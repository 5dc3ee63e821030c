# The context engine counts as ready as soon as its port is open, regardless of its gRPC health status.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: context-engine-ready-once-it-listens
  annotations:
    gauntlet.test/breaks: inventory
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Deployment
      name: cordum-context-engine
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/readinessProbe
        value: {tcpSocket: {port: 50070}, periodSeconds: 5, timeoutSeconds: 3}
