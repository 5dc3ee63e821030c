# The Service also has pods that are not ready. When a node is lost, half of the clients are sent to its pod until that is replaced.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
metadata:
  name: mutant
  annotations:
    gauntlet.test/check: node.loss/few-requests-fail
resources:
  - ../../../deploy/base
patches:
  - target: {kind: Service, name: nexus-runtime}
    patch: |
      - op: add
        path: /spec/publishNotReadyAddresses
        value: true
