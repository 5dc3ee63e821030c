# The Service for reads selects by the application alone, so a third of all reads goes to the leader.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: reads-from-everybody
  annotations:
    gauntlet.test/breaks: followers
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Service, name: redis-follower}
    patch: |
      - op: remove
        path: /spec/selector/role
