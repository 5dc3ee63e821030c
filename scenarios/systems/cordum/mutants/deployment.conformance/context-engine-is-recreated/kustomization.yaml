# The only pod of the context engine stops before its successor starts, so a bad image takes it down.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: context-engine-is-recreated
  annotations:
    gauntlet.test/breaks: updates
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Deployment
      name: cordum-context-engine
    patch: |
      - op: add
        path: /spec/strategy
        value: {type: Recreate}
