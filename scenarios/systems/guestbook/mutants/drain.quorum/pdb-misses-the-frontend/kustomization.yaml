# The frontend's PDB takes the name of the Deployment for its label, and selects no pod.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pdb-misses-the-frontend
  annotations:
    gauntlet.test/breaks: kubernetes.references-resolve
    gauntlet.test/check: drain.quorum/pdb-limits-evictions
resources:
  - ../../../deploy/production
patches:
  - target: {kind: PodDisruptionBudget, name: frontend}
    patch: |
      - {op: replace, path: /spec/selector/matchLabels/app, value: frontend}
