# All servers share a node, and their PDB selects no pod: one drain evicts them all.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: together-without-a-pdb
  annotations:
    gauntlet.test/breaks: quorum
    gauntlet.test/check: drain.quorum/quorum-kept
    gauntlet.test/overlay: drains-only
resources:
  - ../../../deploy
patches:
  - target: {kind: StatefulSet, name: nats}
    patch: |
      - op: move
        from: /spec/template/spec/affinity/podAntiAffinity
        path: /spec/template/spec/affinity/podAffinity
  - target: {kind: PodDisruptionBudget, name: nats}
    patch: |
      - {op: replace, path: /spec/selector/matchLabels/app, value: nobody}
