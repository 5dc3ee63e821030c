# Production to the letter of the document, mistakes included: the findings in FINDINGS.md can be reproduced here. Only its
# limits are those of `production`, since the API refuses what the document has.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../base
  - edge.yaml
  - autoscaler.yaml
  - observability.yaml
  - monitoring.yaml
patches:
  - target: {kind: LimitRange, name: kosmos-default-limits, namespace: kosmos-core}
    patch: |
      - op: replace
        path: /spec/limits
        value:
          - type: Container
            default: {cpu: 500m, memory: 512Mi}
            defaultRequest: {cpu: 100m, memory: 128Mi}
            max: {cpu: "2", memory: 4Gi}
            min: {cpu: 50m, memory: 64Mi}
