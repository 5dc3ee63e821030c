# The Service for writes selects by the application alone: two of three writes reach a follower, which refuses them.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: writes-to-everybody
  annotations:
    gauntlet.test/breaks: leader
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Service, name: redis-leader}
    patch: |
      - op: remove
        path: /spec/selector/role
