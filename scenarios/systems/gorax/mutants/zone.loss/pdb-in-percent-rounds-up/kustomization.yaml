# Half of three pods is rounded up to two. So the PDB lets a worker go although the zone has taken one.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pdb-in-percent-rounds-up
  annotations:
    gauntlet.test/breaks: availability
    gauntlet.test/check: zone.loss/pdb-protects-rest
resources:
  - ../../../deploy/production
patches:
  - target: {kind: PodDisruptionBudget, name: prod-gorax-worker-pdb}
    patch: |
      - op: remove
        path: /spec/minAvailable
      - op: add
        path: /spec/maxUnavailable
        value: 50%
