# A rolling update takes all old pods away before there are new ones.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: all-pods-at-once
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
        value: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: "100%"}}
