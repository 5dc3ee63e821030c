# The PDB of the safety kernel needs all of its pods, so drains never finish.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: nobody-may-leave
  annotations:
    gauntlet.test/breaks: kubernetes.drains
    gauntlet.test/check: deployment.manifests/manifests-consistent
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: PodDisruptionBudget
      name: cordum-safety-kernel
    patch: |
      - op: replace
        path: /spec/maxUnavailable
        value: 0
