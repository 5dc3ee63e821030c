# The workers' liveness probe depends on the Kubernetes API server. They have no Service: only late jobs show the restarts.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: workers-alive-by-the-api-server
  annotations:
    gauntlet.test/check: api.outage/jobs-done
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Namespace
    patch: |
      - op: replace
        path: /metadata/labels/pod-security.kubernetes.io~1enforce
        value: privileged
  - target:
      kind: Deployment
      name: prod-gorax-worker
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/livenessProbe
        value: {httpGet: {host: 10.96.0.1, port: 443, scheme: HTTPS, path: /livez}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 1}
