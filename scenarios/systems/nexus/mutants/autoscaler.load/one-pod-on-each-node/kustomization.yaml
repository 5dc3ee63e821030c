# No two pods may share a node, and there are fewer nodes than the autoscaler may want pods.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: one-pod-on-each-node
  annotations:
    gauntlet.test/breaks: scaling
    gauntlet.test/check: autoscaler.load/maximum-starts
resources:
  - ../../../deploy/base
patches:
  - target:
      kind: Deployment
      name: nexus-runtime
    patch: |
      - op: replace
        path: /spec/template/spec/affinity
        value:
          podAntiAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              - topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app: nexus-runtime}
