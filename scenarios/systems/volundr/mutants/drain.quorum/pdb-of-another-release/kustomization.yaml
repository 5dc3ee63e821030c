# The PDB selects pods by a label that they had in another release.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pdb-of-another-release
  annotations:
    gauntlet.test/breaks: availability
    gauntlet.test/check: drain.quorum/eviction-refused
resources:
  - ../../../deploy/production
patches:
  - target: {kind: PodDisruptionBudget, name: volundr}
    patch: |
      - op: replace
        path: /spec/selector/matchLabels
        value: {app.kubernetes.io/name: volundr}
