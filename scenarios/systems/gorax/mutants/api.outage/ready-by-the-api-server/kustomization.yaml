# An API pod is ready once the Kubernetes API server has responded three times. Nothing changes during an outage; afterwards the
# API server learns that no pod is ready, and the Service has no endpoints.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: ready-by-the-api-server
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
        path: /spec/template/spec/containers/0/readinessProbe
        value:
          httpGet: {host: 10.96.0.1, port: 443, scheme: HTTPS, path: /readyz}
          periodSeconds: 10
          timeoutSeconds: 2
          successThreshold: 3
          failureThreshold: 1
