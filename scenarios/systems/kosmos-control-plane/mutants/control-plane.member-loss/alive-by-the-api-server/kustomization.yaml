# The liveness probe asks the Kubernetes API. One lost node of the control plane goes unnoticed; without a quorum, all pods are
# restarted again and again.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: alive-by-the-api-server
  annotations:
    gauntlet.test/overlay: cluster
    gauntlet.test/breaks: cluster.members
    gauntlet.test/check: control-plane.member-loss/unavailability
resources:
  - ../../../cluster
patches:
  - target: {kind: Deployment, name: athena}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/livenessProbe
        value:
          httpGet: {host: 10.96.0.1, port: 443, scheme: HTTPS, path: /readyz}
          periodSeconds: 2
          failureThreshold: 5
      - op: remove
        path: /spec/template/spec/containers/0/lifecycle
