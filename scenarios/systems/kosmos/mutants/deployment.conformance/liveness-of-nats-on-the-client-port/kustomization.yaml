# The liveness probe of NATS has the right path, on the port that does not speak HTTP.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: liveness-of-nats-on-the-client-port
  annotations:
    gauntlet.test/breaks: health.liveness
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: StatefulSet
      name: nats
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/livenessProbe/httpGet/port
        value: client
