# The workflow engine can query DNS over UDP only; responses that need TCP never arrive.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: dns-over-udp-only
  annotations:
    gauntlet.test/breaks: network
    gauntlet.test/check: network.matrix/reachability
resources:
  - ../../../deploy/k8s/production
patches:
  - target:
      kind: NetworkPolicy
      name: cordum-workflow-engine-egress
    patch: |
      - op: remove
        path: /spec/egress/2/ports/1
