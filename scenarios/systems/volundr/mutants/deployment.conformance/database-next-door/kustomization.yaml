# The API asks for the database at a port that it does not answer on.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: database-next-door
  annotations:
    gauntlet.test/breaks: database.external
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target: {kind: ConfigMap, name: volundr}
    patch: |
      - op: replace
        path: /data/DATABASE_PORT
        value: "5433"
