# A rollout stops all replicas before it starts new ones, which take eight seconds. The PDB does not apply to
# rollouts.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: old-replicas-go-first
  annotations:
    gauntlet.test/check: release.restart/always-a-pod
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: volundr}
    patch: |
      - op: replace
        path: /spec/strategy
        value: {type: Recreate}
      - op: add
        path: /spec/template/spec/containers/0/readinessProbe/initialDelaySeconds
        value: 8
