# Pods wait to be released by a log collector that is not deployed. Replaced pods never finish terminating.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/check: node.freeze/steady-state
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: volundr}
    patch: |
      - op: add
        path: /spec/template/metadata/finalizers
        value: [volundr.example/logs-collected]
  - target: {kind: StatefulSet, name: postgres}
    patch: |
      - op: add
        path: /spec/template/metadata/finalizers
        value: [volundr.example/logs-collected]
