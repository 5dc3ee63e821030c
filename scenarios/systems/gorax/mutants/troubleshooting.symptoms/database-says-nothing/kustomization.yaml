# The database was told to be quiet, and does not say whom it refuses.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: database-says-nothing
  annotations:
    gauntlet.test/breaks: troubleshooting.database
    gauntlet.test/check: troubleshooting.symptoms/symptom-shows
resources:
  - ../../../deploy/production
patches:
  - target: {kind: StatefulSet, name: postgres}
    patch: |
      - op: add
        path: /spec/template/spec/containers/0/args
        value: [postgres, -c, log_min_messages=panic]
