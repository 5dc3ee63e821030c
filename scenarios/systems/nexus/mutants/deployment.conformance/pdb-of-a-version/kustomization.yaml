# The PDB wants a second label, which no pod has.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pdb-of-a-version
  annotations:
    gauntlet.test/breaks: availability
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target: {kind: PodDisruptionBudget, name: nexus-runtime}
    patch: |
      - op: add
        path: /spec/selector/matchLabels/version
        value: v1
