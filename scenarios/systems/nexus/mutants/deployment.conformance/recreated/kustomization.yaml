# Updates stop all pods and then start new ones.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: recreated
  annotations:
    gauntlet.test/breaks: updates
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Deployment, name: nexus-runtime}
    patch: |
      - op: add
        path: /spec/strategy
        value: {type: Recreate}
