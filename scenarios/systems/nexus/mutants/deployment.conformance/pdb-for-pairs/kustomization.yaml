# The PDB allows evicting two pods at once, and there are only two.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pdb-for-pairs
  annotations:
    gauntlet.test/breaks: availability
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target: {kind: PodDisruptionBudget, name: nexus-runtime}
    patch: |
      - op: remove
        path: /spec/minAvailable
      - op: add
        path: /spec/maxUnavailable
        value: 2
