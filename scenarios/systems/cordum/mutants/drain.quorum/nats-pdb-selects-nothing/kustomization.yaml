# The PDB for NATS has a selector that matches no pod, so nothing is ever refused.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: nats-pdb-selects-nothing
  annotations:
    gauntlet.test/breaks: nats.quorum
    gauntlet.test/check: drain.quorum/quorum-kept
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: PodDisruptionBudget
      name: cordum-nats
    patch: |
      - op: replace
        path: /spec/selector/matchLabels/app
        value: cordum-nats
