# A pod of the API counts as ready once the cluster's API server has answered three times. Nobody notices while that is away; when it is
# back it hears that no pod is ready, and the Service has none.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: ready-by-the-api-server
  annotations:
    gauntlet.test/check: api.outage/unavailability
resources:
  - ../../../deploy/production
patches:
  # Pods that ask others than themselves are refused elsewhere.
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
