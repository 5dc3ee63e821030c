# Gateway pods must be on different nodes, and there are as many of them as nodes: a new pod finds no place before an old one
# goes, which the strategy forbids.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: gateway-has-no-room-for-a-third-pod
  annotations:
    gauntlet.test/breaks: updates
    gauntlet.test/check: release.restart/steady-state
resources:
  - ../../../deploy/k8s/production
replicas:
  - name: cordum-api-gateway
    count: 3
patches:
  - target:
      kind: Deployment
      name: cordum-api-gateway
    patch: |
      - op: add
        path: /spec/strategy
        value: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 0, maxSurge: 1}}
      - op: add
        path: /spec/template/spec/affinity
        value:
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              - topologyKey: kubernetes.io/hostname
                labelSelector: {matchLabels: {app: cordum-api-gateway}}
