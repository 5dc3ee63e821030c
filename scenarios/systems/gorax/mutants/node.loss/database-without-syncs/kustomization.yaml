# The database does not sync to disk. Committed data survives a process crash, but not a power loss.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  annotations:
    gauntlet.test/breaks: kubernetes.keeps-data
    gauntlet.test/check: node.loss/acknowledged-writes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: StatefulSet, name: postgres}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/args
        value: [-c, fsync=off]
