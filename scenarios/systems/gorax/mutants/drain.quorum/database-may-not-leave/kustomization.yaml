# The database has a PDB that keeps one pod, and has only one: the drain of its node never ends.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: database-may-not-leave
  annotations:
    gauntlet.test/breaks: drain
    gauntlet.test/check: drain.quorum/drain-completes
    gauntlet.test/load-restrictor: LoadRestrictionsNone
resources:
  - ../../../deploy/production
  - ../../drain.nodes/database-may-not-leave/pdb.yaml
