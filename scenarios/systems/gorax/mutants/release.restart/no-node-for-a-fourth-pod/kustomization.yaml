# Pods of the API must be on different nodes, and three nodes are for them. A quarter of three pods may be unavailable, which is
# rounded down to none: the restart waits for a fourth pod that cannot be scheduled.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: no-node-for-a-fourth-pod
  annotations:
    gauntlet.test/breaks: updates
    gauntlet.test/check: release.restart/steady-state
resources:
  - ../../../deploy/production
patches:
  - target:
      kind: Deployment
      name: prod-gorax-api
    patch: |
      - op: add
        path: /spec/template/spec/affinity
        value:
          nodeAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              nodeSelectorTerms:
                - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [node-1, node-2, node-3]}]
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              - topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {app: gorax, component: api}}
