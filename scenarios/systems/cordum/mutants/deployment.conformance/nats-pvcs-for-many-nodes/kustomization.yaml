# The PVCs of NATS also ask for ReadWriteMany, which block storage does not offer.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: nats-pvcs-for-many-nodes
  annotations:
    gauntlet.test/breaks: nats.durability
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: StatefulSet, name: cordum-nats}
    patch: |
      - op: add
        path: /spec/volumeClaimTemplates/0/spec/accessModes/-
        value: ReadWriteMany
