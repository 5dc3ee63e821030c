# Workers must be on different nodes, and three nodes are for them. A release that cannot start adds a fourth pod, which cannot
# be scheduled and so never crashes.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: no-node-for-a-fourth-worker
  annotations:
    gauntlet.test/breaks: troubleshooting.start
    gauntlet.test/check: troubleshooting/step-passes
resources:
  - ../../../deploy/production
patches:
  - target: {kind: Deployment, name: prod-gorax-worker}
    patch: |
      - op: add
        path: /spec/strategy
        value: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}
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
                labelSelector: {matchLabels: {app: gorax, component: worker}}
