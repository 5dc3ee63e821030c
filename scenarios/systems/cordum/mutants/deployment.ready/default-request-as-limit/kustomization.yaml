# The default memory request is written as the limit. Containers without resources get it as both.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: default-request-as-limit
  annotations:
    gauntlet.test/breaks: limits
    gauntlet.test/check: deployment.ready/limits-applied
resources:
  - ../../../deploy/k8s/production
patches:
  - target: {kind: LimitRange, name: cordum-limits}
    patch: |
      - op: move
        from: /spec/limits/0/defaultRequest/memory
        path: /spec/limits/0/default/memory
