# PostgreSQL reserves more memory than a node has: within the quota of its namespace, and it never starts.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: database-larger-than-a-node
  annotations:
    gauntlet.test/breaks: nodes
    gauntlet.test/check: deployment.conformance/nodes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: StatefulSet, name: postgres}
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/resources
        value: {requests: {cpu: 250m, memory: 9G}, limits: {cpu: "1", memory: 9G}}
