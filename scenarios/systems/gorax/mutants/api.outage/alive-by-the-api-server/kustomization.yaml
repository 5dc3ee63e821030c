# The API's liveness probe depends on the Kubernetes API server. During an outage all API pods restart repeatedly.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: alive-by-the-api-server
  annotations:
    gauntlet.test/check: api.outage/unavailability
resources:
  - ../../../deploy/production
patches:
  # Probes of other hosts are rejected elsewhere.
  - target:
      kind: Namespace
    patch: |
      - op: replace
        path: /metadata/labels/pod-security.kubernetes.io~1enforce
        value: privileged
  - target:
      kind: Deployment
      name: prod-gorax-api
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/livenessProbe
        value:
          httpGet: {host: 10.96.0.1, port: 443, scheme: HTTPS, path: /livez}
          periodSeconds: 5
          timeoutSeconds: 2
          failureThreshold: 1
