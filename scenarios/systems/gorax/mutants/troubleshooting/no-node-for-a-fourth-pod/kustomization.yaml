# Pods of the API must be on different nodes, and three nodes are for them. A release with a wrong image adds a fourth pod, which
# cannot be scheduled: no node ever tries to pull the image, and the pod is pending.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: no-node-for-a-fourth-pod
  annotations:
    gauntlet.test/breaks: troubleshooting.image
    gauntlet.test/check: troubleshooting/step-passes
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
