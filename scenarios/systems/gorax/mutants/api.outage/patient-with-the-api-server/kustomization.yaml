# A pod of the API is ready as long as the cluster's API server has answered within the last 80 s, and then again after three
# answers. A short outage goes unnoticed.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: patient-with-the-api-server
  annotations:
    gauntlet.test/check: api.outage/unavailability
resources:
  - ../../../deploy/production
patches:
  # Probes of other hosts are rejected elsewhere.
  - target: {kind: Namespace, name: gorax-prod}
    patch: |
      - op: replace
        path: /metadata/labels/pod-security.kubernetes.io~1enforce
        value: privileged
  - target: {kind: Deployment, name: prod-gorax-api}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/readinessProbe
        value:
          httpGet: {host: 10.96.0.1, port: 443, scheme: HTTPS, path: /readyz}
          periodSeconds: 10
          timeoutSeconds: 2
          successThreshold: 3
          failureThreshold: 9
