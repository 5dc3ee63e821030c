# The LimitRange has defaults and bounds in two items of one type, as the document prints it (finding 1). The API refuses it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: limits-as-printed
  annotations:
    gauntlet.test/check: deployment.ready/manifests-accepted
resources:
  - ../../../deploy/production
patches:
  - target: {kind: LimitRange, name: kosmos-default-limits, namespace: kosmos-core}
    patch: |
      - op: replace
        path: /spec/limits
        value:
          - {type: Container, default: {cpu: 500m, memory: 512Mi}, defaultRequest: {cpu: 100m, memory: 128Mi}}
          - {type: Container, max: {cpu: "2", memory: 4Gi}, min: {cpu: 50m, memory: 64Mi}}
