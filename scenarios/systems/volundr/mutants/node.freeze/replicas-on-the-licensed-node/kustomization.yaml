# The licence is for one node, and the replicas may run nowhere else.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/check: node.freeze/replaced-elsewhere
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: volundr}
    patch: |
      - op: add
        path: /spec/template/spec/nodeSelector
        value: {kubernetes.io/hostname: node-2}
