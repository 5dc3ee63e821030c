# The PDB counts pods of sessions as well: while one of these is left, every replica of the API may be evicted.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pdb-counts-sessions-too
  annotations:
    gauntlet.test/breaks: availability
    gauntlet.test/check: drain.quorum/eviction-refused
resources:
  - ../../../deploy/production
patches:
  - target: {kind: PodDisruptionBudget, name: volundr}
    patch: |
      - op: replace
        path: /spec/selector
        value:
          matchExpressions:
            - {key: app, operator: In, values: [volundr, session]}
