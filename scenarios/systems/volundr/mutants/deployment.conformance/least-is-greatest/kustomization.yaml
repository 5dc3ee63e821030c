# The autoscaler may not add a replica to the two that there always are.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: least-is-greatest
  annotations:
    gauntlet.test/breaks: scaling
    gauntlet.test/check: deployment.conformance/fields
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: HorizontalPodAutoscaler
      name: volundr
    patch: |
      - op: replace
        path: /spec/maxReplicas
        value: 2
