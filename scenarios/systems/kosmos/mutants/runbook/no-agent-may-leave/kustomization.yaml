# A PDB for all agents allows no eviction: the printed `kubectl drain` never ends.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: no-agent-may-leave
  annotations:
    gauntlet.test/breaks: upgrade
    gauntlet.test/check: runbook/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: PodDisruptionBudget, name: zeus-orchestrator}
    patch: |
      - op: replace
        path: /spec
        value: {maxUnavailable: 0, selector: {}}
