# The scheduler's PDB selects by an expression that lacks the prefix of its label.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pdb-expression-misses-the-scheduler
  annotations:
    gauntlet.test/breaks: pdb.services
    gauntlet.test/check: drain.quorum/eviction-refused
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: PodDisruptionBudget, name: cordum-scheduler}
    patch: |
      - op: replace
        path: /spec/selector
        value: {matchExpressions: [{key: app, operator: In, values: [scheduler]}]}
