# Traffic between zones costs money, so API and workers are spread over nodes of one zone.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/check: zone.loss/unavailability
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment}
    patch: |
      - op: remove
        path: /spec/template/spec/topologySpreadConstraints/0
      - op: add
        path: /spec/template/spec/affinity
        value:
          podAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              - topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchExpressions:
                    - {key: component, operator: In, values: [api, worker]}
