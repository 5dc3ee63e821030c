# The database has a PDB that keeps one pod, and has only one: its node is never empty.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: database-may-not-leave
  annotations:
    gauntlet.test/check: drain.nodes/drain-completes
resources:
  - ../../../deploy/production
  - pdb.yaml
