# The Service keeps the addresses of voters. Nodes without a pod of it no longer answer on 31000.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: only-nodes-with-a-pod
  annotations:
    gauntlet.test/breaks: node-ports
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Service, name: vote}
    patch: |
      - op: add
        path: /spec/externalTrafficPolicy
        value: Local
