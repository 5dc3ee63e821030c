# Chronos is assigned to its node by name. That bypasses the scheduler, so its node selector never leaves a pod pending.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: chronos-is-tied-to-a-node
  annotations:
    gauntlet.test/breaks: troubleshooting.selector
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: chronos}
    patch: |
      - op: add
        path: /spec/template/spec/nodeName
        value: node-1
