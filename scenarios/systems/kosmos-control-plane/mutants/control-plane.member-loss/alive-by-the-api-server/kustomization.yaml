# The liveness probe asks the Kubernetes API. Without a quorum all pods are restarted, so quickly
# that clients of the Service hardly notice.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: alive-by-the-api-server
  annotations:
    gauntlet.test/overlay: cluster
    gauntlet.test/breaks: cluster.members
    gauntlet.test/check: control-plane.member-loss/survivors-keep-running
resources:
  - ../../../cluster
patches:
  - target: {kind: Deployment, name: athena}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/livenessProbe
        value:
          httpGet: {host: 10.96.0.1, port: 443, scheme: HTTPS, path: /readyz}
          periodSeconds: 5
          failureThreshold: 6
      - op: remove
        path: /spec/template/spec/containers/0/lifecycle
