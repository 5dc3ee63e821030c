# Workers may run in only two zones. They are spread evenly, so one zone has two of the three.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: workers-in-two-zones
  annotations:
    gauntlet.test/breaks: availability
    gauntlet.test/check: zone.loss/quorum-in-other-zones
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: prod-gorax-worker}
    patch: |
      - op: add
        path: /spec/template/spec/affinity
        value:
          nodeAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              nodeSelectorTerms:
                - matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: [zone-1, zone-2]}]
