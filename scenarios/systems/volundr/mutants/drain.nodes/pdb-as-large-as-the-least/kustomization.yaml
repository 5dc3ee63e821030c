# The PDB wants as many replicas as the autoscaler starts with: none of them may ever be moved.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pdb-as-large-as-the-least
  annotations:
    gauntlet.test/check: drain.nodes/drain-completes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: PodDisruptionBudget, name: volundr}
    patch: |
      - op: replace
        path: /spec/minAvailable
        value: 2
