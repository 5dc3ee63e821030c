# Workers may only run on the node that has fast disks, so no other can take over.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: workers-on-the-node-with-the-disks
  annotations:
    gauntlet.test/check: node.isolation/replaced-elsewhere
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: prod-gorax-worker}
    patch: |
      - op: add
        path: /spec/template/spec/nodeSelector
        value: {kubernetes.io/hostname: node-2}
