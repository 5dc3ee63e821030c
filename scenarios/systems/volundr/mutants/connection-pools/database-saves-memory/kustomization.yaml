# The database was given fewer connections, to save memory.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: database-saves-memory
  annotations:
    gauntlet.test/breaks: database.connections
    gauntlet.test/check: connection-pools/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: StatefulSet, name: postgres}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/args
        value: [-c, max_connections=60]
