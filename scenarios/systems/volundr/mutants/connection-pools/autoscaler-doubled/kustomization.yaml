# The autoscaler may start twice as many replicas, but the database's connection limit is unchanged.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: autoscaler-doubled
  annotations:
    gauntlet.test/breaks: database.connections
    gauntlet.test/check: connection-pools/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: HorizontalPodAutoscaler, name: volundr}
    patch: |
      - op: replace
        path: /spec/maxReplicas
        value: 16
