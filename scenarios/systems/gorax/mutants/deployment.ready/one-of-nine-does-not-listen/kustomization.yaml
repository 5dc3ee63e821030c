# A pod for maintenance has the labels of the API, so that the Service sends it every ninth connection, and nothing listens there.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: one-of-nine-does-not-listen
  annotations:
    gauntlet.test/check: deployment.ready/service-answers
resources:
  - ../../../deploy/production
  - maintenance.yaml
patches:
  - target:
      kind: Deployment
      name: prod-gorax-api
    patch: |
      - op: replace
        path: /spec/replicas
        value: 8
