# The database's logging is turned down, so it does not log rejected connections.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: database-says-nothing
  annotations:
    gauntlet.test/breaks: troubleshooting.database
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: StatefulSet, name: postgres}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/args
        value: [postgres, -c, log_min_messages=panic]
