# The readiness probe asks the Kubernetes API, and needs over a minute of answers to pass. Nothing changes without a
# quorum; afterwards the API learns that no pod is ready, and the Service has no endpoints.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: ready-by-the-api-server
  annotations:
    gauntlet.test/overlay: cluster
    gauntlet.test/breaks: cluster.members
    gauntlet.test/check: control-plane.member-loss/unavailability
resources:
  - ../../../cluster
patches:
  - target: {kind: Deployment, name: athena}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/readinessProbe
        value:
          httpGet: {host: 10.96.0.1, port: 443, scheme: HTTPS, path: /readyz}
          periodSeconds: 5
          timeoutSeconds: 3
          successThreshold: 14
          failureThreshold: 6
