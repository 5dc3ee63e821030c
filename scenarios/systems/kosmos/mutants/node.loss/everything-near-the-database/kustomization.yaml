# Pods are placed on PostgreSQL's node where possible, for speed: all three pods of Zeus are lost with that node.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: everything-near-the-database
  annotations:
    gauntlet.test/check: node.loss/unavailability
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: .*
    patch: |
      - op: add
        path: /spec/template/spec/affinity
        value:
          podAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              - topologyKey: kubernetes.io/hostname
                namespaces: [kosmos-db]
                labelSelector: {matchLabels: {app: postgres}}
