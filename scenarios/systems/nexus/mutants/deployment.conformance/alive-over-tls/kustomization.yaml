# The liveness probe speaks TLS to a port that does not, so healthy pods are restarted.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: alive-over-tls
  annotations:
    gauntlet.test/breaks: liveness
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/livenessProbe/httpGet/scheme
        value: HTTPS
