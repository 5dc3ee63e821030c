# The workers' zone spread constraint does not select them, so their preference for the cheap zone wins.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  annotations:
    gauntlet.test/breaks: zones
    gauntlet.test/check: zone.loss/spread-over-zones
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: prod-gorax-worker}
    patch: |
      - op: replace
        path: /spec/template/spec/topologySpreadConstraints
        value:
          - topologyKey: topology.kubernetes.io/zone
            maxSkew: 1
            whenUnsatisfiable: ScheduleAnyway
            labelSelector: {matchLabels: {component: workers}}
      - op: add
        path: /spec/template/spec/affinity
        value:
          nodeAffinity:
            preferredDuringSchedulingIgnoredDuringExecution:
              - weight: 100
                preference:
                  matchExpressions:
                    - {key: topology.kubernetes.io/zone, operator: In, values: [zone-1]}
