# The liveness probe is plain /healthz, which fails on a server that its peers do not reach: the partition gets it killed.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: liveness-asks-for-quorum
  annotations:
    gauntlet.test/breaks: nats.consensus
    gauntlet.test/check: nats.partition/survivors-keep-running
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: StatefulSet
      name: cordum-nats
    patch: |
      - op: replace
        path: /spec/template/spec/containers/0/livenessProbe/httpGet/path
        value: /healthz
