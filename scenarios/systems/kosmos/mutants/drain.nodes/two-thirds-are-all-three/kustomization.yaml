# A PDB keeps 67 percent of Zeus available. Of three pods that is a little more than two, which is three: none can leave.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: two-thirds-are-all-three
  annotations:
    gauntlet.test/breaks: upgrade
    gauntlet.test/check: drain.nodes/drain-completes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: PodDisruptionBudget, name: zeus-orchestrator}
    patch: |
      - op: replace
        path: /spec/minAvailable
        value: 67%
