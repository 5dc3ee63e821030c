# Pods wait to be released by a log collector that is not deployed. Replaced pods never finish terminating.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/check: node.isolation/none-left-over
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: prod-gorax-api}
    patch: |
      - op: add
        path: /spec/template/metadata/finalizers
        value: [gorax.example/logs-collected]
