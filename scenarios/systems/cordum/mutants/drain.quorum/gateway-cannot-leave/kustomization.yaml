# The gateway's PDB never allows an eviction, so no drain ever ends.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: gateway-cannot-leave
  annotations:
    gauntlet.test/breaks: pdb.services
    gauntlet.test/check: drain.quorum/eviction-granted
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: PodDisruptionBudget
      name: cordum-api-gateway
    patch: |
      - op: replace
        path: /spec/maxUnavailable
        value: 0
