# To reduce latency, all services prefer to run on the same node.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: every-service-on-one-node
  annotations:
    gauntlet.test/breaks: kubernetes.keeps-serving
    gauntlet.test/check: node.loss/unavailability
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: Deployment
    patch: |
      - op: add
        path: /spec/template/spec/affinity
        value:
          podAffinity:
            preferredDuringSchedulingIgnoredDuringExecution:
              - weight: 100
                podAffinityTerm:
                  topologyKey: kubernetes.io/hostname
                  labelSelector: {matchLabels: {app.kubernetes.io/part-of: cordum}}
