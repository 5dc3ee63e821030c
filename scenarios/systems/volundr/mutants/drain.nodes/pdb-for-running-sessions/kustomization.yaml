# A PDB protects running sessions from being moved. Each has one pod, so a node with a session is never empty.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pdb-for-running-sessions
  annotations:
    gauntlet.test/check: drain.nodes/drain-completes
resources:
  - ../../../deploy/production
  - pdb.yaml
