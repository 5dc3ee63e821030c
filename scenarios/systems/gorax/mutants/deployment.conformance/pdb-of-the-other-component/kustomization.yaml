# The PDB of the workers was copied from that of the API, with its selector.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pdb-of-the-other-component
  annotations:
    gauntlet.test/breaks: availability
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: PodDisruptionBudget
      name: prod-gorax-worker-pdb
    patch: |
      - op: replace
        path: /spec/selector/matchLabels/component
        value: api
