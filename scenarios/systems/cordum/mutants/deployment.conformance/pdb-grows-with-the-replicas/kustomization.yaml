# Half of the gateways may be evicted: one of two, but five at the autoscaler's maximum.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: pdb-grows-with-the-replicas
  annotations:
    gauntlet.test/breaks: pdb.services
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: PodDisruptionBudget, name: cordum-api-gateway}
    patch: |
      - op: replace
        path: /spec/maxUnavailable
        value: 50%
